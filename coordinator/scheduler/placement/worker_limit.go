package placement

import (
	"slices"

	"cohort/coordinator/wire"
)

// allowedNodes returns the nodes on which a stage's next task may run without exceeding wire.Stage.WorkerLimit.
func (p *planner) allowedNodes(s *wire.Stage) []*wire.Node {
	if s.WorkerLimit == 0 {
		return p.nodes
	}
	used := p.limitedNodes(s.Job)
	if len(used) < s.WorkerLimit {
		return p.nodes
	}
	return slices.DeleteFunc(slices.Clone(p.nodes), func(n *wire.Node) bool { return !used[n.ID] })
}

// limitedNodes returns the nodes that count towards a job's limit, after the assignments so far.
func (p *planner) limitedNodes(job string) map[string]bool {
	planned := map[string]string{}
	for _, placed := range p.batch {
		planned[placed.Task] = placed.Node
	}
	used := map[string]bool{}
	for _, s := range p.v.Stages(nil, job) {
		if s.WorkerLimit == 0 {
			continue
		}
		for _, k := range p.v.Tasks(nil, job, s.Name) {
			if k.Status == wire.Running {
				used[k.Node] = true
			} else if node := planned[k.ID]; node != "" {
				used[node] = true
			}
		}
	}
	return used
}

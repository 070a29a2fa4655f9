package placement

import (
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// countReplicas returns the number of a stage's running tasks on each node. The map is cached, and the caller must
// call addReplica for each task that it assigns.
func (p *planner) countReplicas(s *wire.Stage) map[string]int {
	key := stageID(s)
	if p.replicas[key] == nil {
		count := map[string]int{}
		for _, k := range p.v.Tasks(nil, s.Job, s.Name) {
			if k.Status == wire.Running {
				count[k.Node]++
			}
		}
		p.replicas[key] = count
	}
	return p.replicas[key]
}

// servingLoad returns the number of replicas of all models on each node. It counts the replicas that will remain after
// the current rollouts and moves, so that a new version takes the place of its predecessor. The map is cached.
func (p *planner) servingLoad() map[string]int {
	if p.load != nil {
		return p.load
	}
	p.load = map[string]int{}
	for _, d := range p.v.Deployments(nil) {
		for _, job := range lastingJobs(d) {
			tasks := p.v.Tasks(nil, job, state.ServeStage)
			for _, k := range tasks {
				if k.Status == wire.Running && !hasReplacement(tasks, k) {
					p.load[k.Node]++
				}
			}
		}
	}
	return p.load
}

// lastingJobs returns the job of the version that is being rolled out, or else the jobs of the versions with traffic.
func lastingJobs(d *wire.Deployment) (jobs []string) {
	if d.Next != 0 {
		return []string{d.Jobs[d.Next]}
	}
	for _, r := range d.Routes {
		jobs = append(jobs, d.Jobs[r.Version])
	}
	return jobs
}

// addReplica counts a replica of a stage that the planner assigns to a node.
func (p *planner) addReplica(s *wire.Stage, node string) {
	p.countReplicas(s)[node]++
	p.servingLoad()[node]++
}

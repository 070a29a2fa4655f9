package placement

import (
	"cmp"
	"maps"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// unplacedTasks are tasks of a stage for which no node had room.
type unplacedTasks struct {
	s     *wire.Stage
	tasks int
	least int // room for fewer tasks than this is of no use to the stage
}

// drainNode recalls the elastic tasks of a node that is draining.
func (p *planner) drainNode(n *wire.Node) {
	var tasks []wire.TokenOf
	for _, k := range p.v.TasksOf(nil, n.ID) {
		if s, ok := p.v.Stage(nil, k.Job, k.Stage); ok && s.Run == jobfile.Elastic && k.Recalled == "" {
			tasks = append(tasks, tokenOf(k))
		}
	}
	if len(tasks) > 0 {
		p.decisions = append(p.decisions, Decision{wire.CmdRecallTasks, wire.RecallTasks{Tasks: tasks, Reason: "left worker " + n.ID + ", which is draining"}})
	}
}

// recallLower recalls elastic tasks of jobs below a priority to make room for the unplaced
// tasks. Until the recalled ones have left, jobs of lower priority are assigned nothing.
func (p *planner) recallLower(priority int) {
	if len(p.unplaced) == 0 {
		return
	}
	soon := maps.Clone(p.free)
	var lower []*wire.Task
	for _, n := range p.nodes {
		for _, k := range p.v.TasksOf(nil, n.ID) {
			switch {
			case k.Recalled != "":
				soon[n.ID] = soon[n.ID].Plus(k.Granted)
			case p.canRecall(k, priority):
				lower = append(lower, k)
			}
		}
	}
	rank := func(k *wire.Task) int { j, _ := p.v.Job(nil, k.Job); return j.Priority }
	slices.SortStableFunc(lower, func(a, b *wire.Task) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Token, a.Token))
	})
	for _, w := range p.unplaced {
		found, victims, left := p.findPlaces(w, soon, lower)
		if found < w.least {
			continue
		}
		soon, p.reserved = left, true
		if len(victims) > 0 {
			lower = slices.DeleteFunc(lower, func(k *wire.Task) bool { return slices.Contains(victims, tokenOf(k)) })
			p.decisions = append(p.decisions, Decision{wire.CmdRecallTasks, wire.RecallTasks{
				Tasks: victims, Reason: "preempted by job " + w.s.Job + ", which has a higher priority",
			}})
		}
	}
}

// canRecall reports whether a task may be recalled for a job of the given priority.
func (p *planner) canRecall(k *wire.Task, priority int) bool {
	j, ok := p.v.Job(nil, k.Job)
	s, known := p.v.Stage(nil, k.Job, k.Stage)
	return ok && known && j.Priority < priority && s.Run == jobfile.Elastic
}

// findPlaces looks for nodes for unplaced tasks, given the resources that will soon be free by
// node, and may recall tasks of lower to make more room. It returns how many tasks find a node,
// which tasks have to leave for them, and the resources that are then left.
func (p *planner) findPlaces(w unplacedTasks, soon map[string]wire.Resources, lower []*wire.Task) (found int, victims []wire.TokenOf, left map[string]wire.Resources) {
	left = maps.Clone(soon)
	taken := maps.Clone(p.occupied[w.s.Job+"/"+w.s.Name])
	open := func(node string) bool { return !taken[node] || found < w.least }
	for ; found < w.tasks; found++ {
		node := ""
		for _, n := range p.nodes {
			if open(n.ID) && fitsNode(w.s, n, left[n.ID]) {
				node = n.ID
				break
			}
		}
		for at := 0; node == "" && at < len(lower); at++ {
			k := lower[at]
			n, _ := p.v.Node(nil, k.Node)
			if room := left[k.Node].Plus(k.Granted); open(k.Node) && !slices.Contains(victims, tokenOf(k)) && fitsNode(w.s, n, room) {
				node, left[k.Node] = k.Node, room
				victims = append(victims, tokenOf(k))
			}
		}
		if node == "" {
			break
		}
		n, _ := p.v.Node(nil, node)
		granted, _ := grantResources(w.s, n, left[node])
		left[node] = left[node].Less(granted)
		if taken != nil {
			taken[node] = true
		}
	}
	return found, victims, left
}

func tokenOf(k *wire.Task) wire.TokenOf { return wire.TokenOf{Task: k.ID, Token: k.Token} }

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
	s        *wire.Stage
	tasks    int
	minTasks int // the stage can make progress only if at least this many of the tasks are placed
	// isGrowth is true if the tasks would only grow an elastic stage that already runs. Each such task needs a node or
	// GPU that the stage does not use yet.
	isGrowth bool
	reserved places // GPUs that are withheld from these tasks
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

// recallLower preempts (recalls) elastic tasks of jobs below the given priority, to make room for the unplaced tasks.
// Jobs of lower priority get no assignments until the recalled tasks have stopped.
func (p *planner) recallLower(priority int) {
	if len(p.unplaced) == 0 {
		return
	}
	available := maps.Clone(p.free)
	var preemptible []*wire.Task
	for _, n := range p.nodes {
		for _, k := range p.v.TasksOf(nil, n.ID) {
			switch {
			case k.Recalled != "":
				available[n.ID] = available[n.ID].Plus(k.Granted)
			case p.canRecall(k, priority):
				preemptible = append(preemptible, k)
			}
		}
	}
	rank := func(k *wire.Task) int { j, _ := p.v.Job(nil, k.Job); return j.Priority }
	slices.SortStableFunc(preemptible, func(a, b *wire.Task) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Token, a.Token))
	})
	for _, unplaced := range p.unplaced {
		found, victims, left := p.findPlaces(unplaced, available, preemptible)
		if found < unplaced.minTasks {
			continue
		}
		available = left
		p.isPreempting = true
		if len(victims) > 0 {
			preemptible = slices.DeleteFunc(preemptible, func(k *wire.Task) bool { return slices.Contains(victims, tokenOf(k)) })
			p.decisions = append(p.decisions, Decision{wire.CmdRecallTasks, wire.RecallTasks{
				Tasks: victims, Reason: "preempted by job " + unplaced.s.Job + ", which has a higher priority",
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

// findPlaces finds nodes for unplaced tasks. For each node, the argument available has the resources that are free or are
// being freed. preemptible lists the tasks that may be preempted. The results are the number of tasks that fit, the tasks to
// preempt, and the resources that remain.
func (p *planner) findPlaces(unplaced unplacedTasks, available map[string]wire.Resources, preemptible []*wire.Task) (found int, victims []wire.TokenOf, left map[string]wire.Resources) {
	left = maps.Clone(available)
	occupied := maps.Clone(p.occupied[unplaced.s.Job+"/"+unplaced.s.Name])
	for ; found < unplaced.tasks; found++ {
		taken := occupied
		if found < unplaced.minTasks && !unplaced.isGrowth {
			taken = nil
		}
		o, leaving, ok := p.findPlace(unplaced, left, taken, preemptible)
		if !ok {
			break
		}
		for _, k := range leaving {
			left[k.Node] = left[k.Node].Plus(k.Granted)
			victims = append(victims, tokenOf(k))
		}
		preemptible = slices.DeleteFunc(slices.Clone(preemptible), func(k *wire.Task) bool { return slices.Contains(leaving, k) })
		left[o.node.ID] = left[o.node.ID].Less(o.granted)
		if occupied != nil {
			occupied.add(o.node.ID, o.granted)
		}
	}
	return found, victims, left
}

// findPlace returns an offer for one unplaced task, and the lower-priority tasks that must be preempted for it. It
// first tries free resources, then preempting a single task, and then preempting all tasks on one GPU.
func (p *planner) findPlace(unplaced unplacedTasks, left map[string]wire.Resources, taken places, preemptible []*wire.Task) (offer, []*wire.Task, bool) {
	without := func(n *wire.Node, leaving ...*wire.Task) (offer, bool) {
		room := left[n.ID]
		for _, k := range leaving {
			room = room.Plus(k.Granted)
		}
		return p.offerOf(unplaced.s, n, unplaced.reserved.subtractFrom(n.ID, room), taken)
	}
	for _, n := range p.nodes {
		if o, ok := without(n); ok {
			return o, nil, true
		}
	}
	for _, k := range preemptible {
		n, _ := p.v.Node(nil, k.Node)
		if o, ok := without(n, k); ok {
			return o, []*wire.Task{k}, true
		}
	}
	for at := 0; at < len(preemptible) && unplaced.s.GPU > 0; at++ {
		leaving := slices.DeleteFunc(slices.Clone(preemptible), func(k *wire.Task) bool { return !sharesGPU(k, preemptible[at]) })
		n, _ := p.v.Node(nil, preemptible[at].Node)
		if o, ok := without(n, leaving...); ok {
			return o, leaving, true
		}
	}
	return offer{}, nil, false
}

func sharesGPU(a, b *wire.Task) bool {
	for k, percent := range a.Granted.GPUs {
		if percent > 0 && b.Granted.GPUs[k] > 0 && a.Node == b.Node {
			return true
		}
	}
	return false
}

func tokenOf(k *wire.Task) wire.TokenOf { return wire.TokenOf{Task: k.ID, Token: k.Token} }

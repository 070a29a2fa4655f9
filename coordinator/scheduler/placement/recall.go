package placement

import (
	"cmp"
	"maps"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler"
	"cohort/coordinator/stagekind"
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
		if k.Recalled == "" && p.isRecallable(k) {
			tasks = append(tasks, tokenOf(k))
		}
	}
	if len(tasks) > 0 {
		p.recallTasks(tasks, "released, because worker "+n.ID+" is draining")
	}
}

// recallTasks adds the decision to recall tasks.
func (p *planner) recallTasks(tasks []wire.TokenOf, reason string) {
	p.decisions = append(p.decisions, scheduler.Decision{Number: wire.CmdRecallTasks, Body: wire.RecallTasks{Tasks: tasks, Reason: reason}})
}

// recallLower preempts (recalls) elastic tasks of jobs below the given priority, to make room for the unplaced tasks.
// Jobs of lower priority get no assignments until the recalled tasks have stopped.
func (p *planner) recallLower(priority int) {
	if len(p.unplaced) == 0 {
		return
	}
	available, preemptible := p.findPreemptible(priority)
	for _, unplaced := range p.unplaced {
		fitting, victims, remaining := p.findPlaces(unplaced, available, preemptible)
		// Preempt nothing for a stage that still could not make progress.
		if fitting < unplaced.minTasks {
			continue
		}
		available = remaining
		p.isPreempting = true
		if len(victims) > 0 {
			isVictim := func(k *wire.Task) bool { return slices.Contains(victims, tokenOf(k)) }
			preemptible = slices.DeleteFunc(preemptible, isVictim)
			p.recallTasks(victims, "preempted by job "+unplaced.s.Job+", which has a higher priority")
		}
	}
}

// findPreemptible returns each node's resources that are free or are being freed, and the tasks that a job of the given
// priority may preempt. The tasks are sorted by ascending priority, and then from newest to oldest.
func (p *planner) findPreemptible(priority int) (available map[string]wire.Resources, preemptible []*wire.Task) {
	available = maps.Clone(p.free)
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

	priorityOf := func(k *wire.Task) int {
		j, _ := p.v.Job(nil, k.Job)
		return j.Priority
	}
	slices.SortStableFunc(preemptible, func(a, b *wire.Task) int {
		return cmp.Or(cmp.Compare(priorityOf(a), priorityOf(b)), cmp.Compare(b.Token, a.Token))
	})
	return available, preemptible
}

// canRecall reports whether a task may be recalled for a job of the given priority.
func (p *planner) canRecall(k *wire.Task, priority int) bool {
	j, hasJob := p.v.Job(nil, k.Job)
	return hasJob && j.Priority < priority && p.isRecallable(k)
}

// isRecallable reports whether a running task may be asked to leave its stage. The oldest task of a divided extraction runs to its end,
// like an undivided extraction, because its successor would have to read the source again.
func (p *planner) isRecallable(k *wire.Task) bool {
	s, ok := p.v.Stage(nil, k.Job, k.Stage)
	if !ok || s.Run != jobfile.Elastic {
		return false
	}
	if s.Kind != stagekind.Extract {
		return true
	}
	for other := range p.v.RunningTasks(s.Job, s.Name) {
		if compareAge(other, k) < 0 {
			return true
		}
	}
	return false
}

// findPlaces finds nodes for unplaced tasks. available has each node's resources that are free or are being freed. The
// results are the number of tasks that fit, the tasks to preempt, and the resources that remain.
func (p *planner) findPlaces(
	unplaced unplacedTasks, available map[string]wire.Resources, preemptible []*wire.Task,
) (fitting int, victims []wire.TokenOf, remaining map[string]wire.Resources) {
	remaining = maps.Clone(available)
	occupied := maps.Clone(p.occupied[stageID(unplaced.s)]) // nil unless the stage is elastic
	for fitting < unplaced.tasks {
		taken := occupied
		if fitting < unplaced.minTasks && !unplaced.isGrowth {
			taken = nil // the tasks that a stage needs for its minimum may share a node or GPU
		}
		o, leaving, ok := p.findPlace(unplaced, remaining, taken, preemptible)
		if !ok {
			break
		}

		for _, k := range leaving {
			remaining[k.Node] = remaining[k.Node].Plus(k.Granted)
			victims = append(victims, tokenOf(k))
		}
		isLeaving := func(k *wire.Task) bool { return slices.Contains(leaving, k) }
		preemptible = slices.DeleteFunc(slices.Clone(preemptible), isLeaving)

		remaining[o.node.ID] = remaining[o.node.ID].Less(o.granted)
		if occupied != nil {
			occupied.add(o.node.ID, o.granted)
		}
		fitting++
	}
	return fitting, victims, remaining
}

// findPlace returns an offer for one unplaced task, and the lower-priority tasks that must be preempted for it. It
// first tries free resources, then preempting a single task, and then preempting all tasks on one GPU.
func (p *planner) findPlace(
	unplaced unplacedTasks, available map[string]wire.Resources, taken places, preemptible []*wire.Task,
) (offer, []*wire.Task, bool) {
	offerWithout := func(n *wire.Node, leaving ...*wire.Task) (offer, bool) {
		if len(p.broken.cutFrom(n.ID, taken)) > 0 {
			return offer{}, false
		}
		free := available[n.ID]
		for _, k := range leaving {
			free = free.Plus(k.Granted)
		}
		o, ok := p.offerOf(unplaced.s, n, unplaced.reserved.subtractFrom(n.ID, free), taken)
		return o, ok && p.admits(n, unplaced.s, p.tenantsWithout(n, leaving))
	}

	for _, n := range p.nodes {
		if o, ok := offerWithout(n); ok {
			return o, nil, true
		}
	}
	for _, k := range preemptible {
		n, _ := p.v.Node(nil, k.Node)
		if o, ok := offerWithout(n, k); ok {
			return o, []*wire.Task{k}, true
		}
	}
	if unplaced.s.GPU > 0 {
		for _, k := range preemptible {
			leaving := tasksOnSameGPU(preemptible, k)
			n, _ := p.v.Node(nil, k.Node)
			if o, ok := offerWithout(n, leaving...); ok {
				return o, leaving, true
			}
		}
	}
	return offer{}, nil, false
}

// tasksOnSameGPU returns the tasks in the list that use the GPU of task k.
func tasksOnSameGPU(tasks []*wire.Task, k *wire.Task) (sharing []*wire.Task) {
	for _, other := range tasks {
		if sharesGPU(other, k) {
			sharing = append(sharing, other)
		}
	}
	return sharing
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

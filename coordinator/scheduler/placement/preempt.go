package placement

import (
	"cmp"
	"maps"
	"slices"

	"cohort/coordinator/wire"
)

// findRecallable returns the tasks that stages of the current priority might recall: elastic tasks of lower priority, and the idle
// tasks of stages below their minimum. They are sorted by ascending priority, then idle tasks first, and then from newest to oldest.
func (p *planner) findRecallable() (tasks []*wire.Task) {
	for _, k := range p.elasticTasks {
		if !p.leaving[k] && (p.priorityOf(k) < p.turn.priority || p.isIdle(k)) && isRecallable(p.v, k) {
			tasks = append(tasks, k)
		}
	}
	busyLast := func(k *wire.Task) int {
		if p.isIdle(k) {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(tasks, func(a, b *wire.Task) int {
		return cmp.Or(cmp.Compare(p.priorityOf(a), p.priorityOf(b)), cmp.Compare(busyLast(a), busyLast(b)), cmp.Compare(b.Token, a.Token))
	})
	return tasks
}

// isIdle reports whether a task cannot work, because its stage is below its minimum.
func (p *planner) isIdle(k *wire.Task) bool { return p.belowMinimum[k.Job+"/"+k.Stage] }

// findVictims returns the tasks that may be recalled for unplaced tasks, now or once their patience ends.
// A stage below its minimum gives way to any stage that can then continue, unless that stage must respect its reservation.
func (p *planner) findVictims(u unplacedTasks) []*wire.Task {
	return slices.DeleteFunc(slices.Clone(p.recallable), func(k *wire.Task) bool {
		if p.priorityOf(k) < p.turn.priority {
			return false
		}
		isProtected := slices.ContainsFunc(p.reservations, func(r reservation) bool { return belongsTo(k, r.stage) && p.isBoundBy(r) })
		return u.isGrowth || !p.isIdle(k) || belongsTo(k, u.s) || isProtected
	})
}

// makeRoom recalls tasks, and reserves their places for unplaced tasks. It does nothing, and returns false, if the stage still could
// not make progress.
func (p *planner) makeRoom(u unplacedTasks) bool {
	if len(p.recallable) == 0 && len(p.leaving) == 0 {
		return false
	}
	var plan preemption
	search := func() bool {
		victims := slices.DeleteFunc(p.findVictims(u), p.isPatient)
		if len(victims) > 0 || len(p.leaving) > 0 {
			plan = p.planPreemption(u, victims)
		}
		return plan.tasks >= u.minTasks
	}
	// Growth was postponed before the latest GPUs were reserved, and may use them.
	if !p.tryWithin(outlook{ends: yieldersEnd, scope: p.turn.scope, hasFreeGPUs: u.isGrowth}, u.s, u.minTasks, search) {
		return false
	}

	var preempted, own, idle []*wire.Task
	for _, k := range plan.victims {
		switch {
		case p.priorityOf(k) < p.turn.priority:
			preempted = append(preempted, k)
		case k.Job == u.s.Job:
			own = append(own, k)
		default:
			idle = append(idle, k)
		}
	}
	p.recallTasks(preempted, "preempted by job "+u.s.Job+", which has a higher priority")
	p.recallTasks(own, "released to stage "+u.s.Name+", because this stage is below its minimum")
	p.recallTasks(idle, "released to job "+u.s.Job+", because this stage is below its minimum")
	p.recallable = slices.DeleteFunc(p.recallable, func(k *wire.Task) bool { return p.leaving[k] })

	p.addReservation(reservation{stage: u.s, priority: p.turn.priority, resources: plan.resources, isImminent: true})
	p.occupied[stageID(u.s)] = plan.occupied
	return true
}

// A preemption describes the places that unplaced tasks would get.
type preemption struct {
	tasks     int          // number of tasks that fit
	victims   []*wire.Task // the tasks that must be recalled for them
	resources byNode
	occupied  places // including the stage's current places; nil unless the stage is elastic
}

// planPreemption finds places for as many of the unplaced tasks as possible. candidates lists the tasks that may be recalled.
func (p *planner) planPreemption(u unplacedTasks, candidates []*wire.Task) preemption {
	plan := preemption{resources: byNode{}, occupied: maps.Clone(p.occupied[stageID(u.s)])}
	nodes := p.allowedNodes(u.s)
	for plan.tasks < u.tasks {
		var avoided places // the tasks that a stage needs for its minimum may share a node or GPU
		if u.isGrowth {
			avoided = plan.occupied
		}
		offerIf := func(n *wire.Node, ends func(tenant) bool) (offer, bool) {
			return p.offerAfter(u, n, p.turn.withheld[n.ID].Plus(plan.resources[n.ID]), avoided, ends)
		}
		o, victims, ok := p.findPlace(p.broken.linkedTo(avoided, nodes), plan.victims, candidates, offerIf)
		if !ok {
			break
		}

		plan.tasks++
		plan.victims = append(plan.victims, victims...)
		plan.resources[o.node.ID] = plan.resources[o.node.ID].Plus(o.granted)
		if plan.occupied != nil {
			plan.occupied.add(o.node.ID, o.granted)
		}
		candidates = slices.DeleteFunc(candidates, func(k *wire.Task) bool { return slices.Contains(victims, k) })
	}
	return plan
}

// findPlace returns an offer for one task, and the candidates that must be recalled for it. It prefers a free place, then a place
// that recalled or chosen tasks are leaving, then recalling a single task, and then several tasks of one worker.
func (p *planner) findPlace(
	nodes []*wire.Node, chosen, candidates []*wire.Task, offerIf func(n *wire.Node, ends func(tenant) bool) (offer, bool),
) (o offer, victims []*wire.Task, ok bool) {
	for _, n := range nodes {
		if o, ok := offerIf(n, func(tenant) bool { return false }); ok {
			return o, nil, true
		}
	}
	offerWithout := func(n *wire.Node, victims []*wire.Task) (offer, bool) {
		return offerIf(n, func(t tenant) bool {
			return p.leaving[t.task] || slices.Contains(chosen, t.task) || slices.Contains(victims, t.task)
		})
	}
	byID := map[string]*wire.Node{}
	for _, n := range nodes {
		if o, ok := offerWithout(n, nil); ok {
			return o, nil, true
		}
		byID[n.ID] = n
	}
	for _, k := range candidates {
		if n := byID[k.Node]; n != nil {
			if o, ok := offerWithout(n, []*wire.Task{k}); ok {
				return o, []*wire.Task{k}, true
			}
		}
	}
	for _, n := range nodes {
		victims = slices.DeleteFunc(slices.Clone(candidates), func(k *wire.Task) bool {
			return !slices.ContainsFunc(p.tenants[processOf(n)], func(t tenant) bool { return t.task == k })
		})
		o, ok = offerWithout(n, victims)
		if !ok {
			continue
		}
		for k := range slices.Backward(victims) { // spare the tasks that are not needed, the most valuable first
			fewer := slices.Delete(slices.Clone(victims), k, k+1)
			if smaller, fits := offerWithout(n, fewer); fits {
				o = smaller
				victims = fewer
			}
		}
		return o, victims, true
	}
	return offer{}, nil, false
}

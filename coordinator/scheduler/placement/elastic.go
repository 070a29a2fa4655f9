package placement

import (
	"maps"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// growingStage is an elastic stage that has its minimum number of tasks and may get more.
type growingStage struct {
	s       *wire.Stage
	pending []*wire.Task
	failed  failures
	first   int // index of the stage's first placement in planner.batch
	placed  int // number of the stage's placements in planner.batch
}

// isPausedBelowMinimum reports whether a stage cannot reach its minimum of several tasks, because some of them wait for their retry.
func (p *planner) isPausedBelowMinimum(s *wire.Stage, assignable int) bool {
	return s.Run == jobfile.Elastic && s.Min > 1 && assignable < p.countMissing(s)
}

// placeElastic assigns enough tasks for an elastic stage to reach its minimum, or none at all. Each task gets a
// separate node or GPU if enough are available. If the minimum fits, the remaining tasks are queued for growElastic.
func (p *planner) placeElastic(s *wire.Stage, pending []*wire.Task) {
	occupied := places{}
	running := 0
	for k := range p.v.RunningTasks(s.Job, s.Name) {
		occupied.add(k.Node, k.Granted)
		running++
	}
	p.occupied[stageID(s)] = occupied
	missing := max(s.Min-running, 0)
	p.beginTurn(s, missing > 0 && s.Started > 0)

	g := growingStage{s: s, failed: failuresOf(p.v.Tasks(nil, s.Job, s.Name)), first: len(p.batch)}
	growth := growthTasks(s, pending[missing:], running+missing)
	assignMinimum := func() bool { return p.assignMinimum(s, pending[:missing], g.failed) }
	if missing > 0 && !p.tryWithin(p.availableNow(), s, missing, assignMinimum) {
		isImminent := p.postpone(unplacedTasks{s: s, tasks: missing, minTasks: missing})
		if isImminent && len(growth) > 0 {
			p.postponeGrowth(g, len(growth))
		}
		return
	}
	delete(p.belowMinimum, stageID(s))
	delete(p.queue.teams, stageID(s))
	g.placed = missing
	g.pending = growth
	p.growing = append(p.growing, g)
}

// assignMinimum assigns all the tasks that an elastic stage lacks for its minimum, or none, and reports whether they fit.
func (p *planner) assignMinimum(s *wire.Stage, tasks []*wire.Task, failed failures) bool {
	freeBefore := maps.Clone(p.free)
	tenantsBefore := maps.Clone(p.tenants)
	occupied := maps.Clone(p.occupied[stageID(s)])
	for assigned, k := range tasks {
		o, ok := p.memberOffer(s, occupied, failed)
		if !ok { // undo the assignments so far
			p.free = freeBefore
			p.tenants = tenantsBefore
			p.batch = p.batch[:len(p.batch)-assigned]
			p.placed -= assigned
			return false
		}
		occupied.add(o.node.ID, o.granted)
		p.batch = append(p.batch, p.assignTask(k, s, o))
	}
	p.occupied[stageID(s)] = occupied
	return true
}

// growthTasks returns those of the pending tasks by which an elastic stage with the given number of tasks may grow.
func growthTasks(s *wire.Stage, pending []*wire.Task, size int) []*wire.Task {
	if s.Kind == stagekind.Extract && s.Plan == "" {
		return nil // the source may be unreachable, or have nothing new
	}
	if s.Limit > 0 {
		return pending[:min(len(pending), max(s.Limit-size, 0))]
	}
	return pending
}

// memberOffer returns the best offer for a task that an elastic stage needs for its minimum. It prefers the nodes that can share a
// round with the occupied nodes. It takes another node as a last resort, so that no stage waits because of a reported link.
func (p *planner) memberOffer(s *wire.Stage, occupied places, failed failures) (offer, bool) {
	nodes := p.allowedNodes(s)
	linked := p.broken.linkedTo(occupied, nodes)
	o, ok := p.memberOfferAmong(linked, s, occupied, failed)
	if ok || len(linked) == len(nodes) {
		return o, ok
	}
	return p.memberOfferAmong(nodes, s, occupied, failed)
}

// memberOfferAmong is like memberOffer, but considers only the given nodes. It prefers a separate
// place, which is a node or GPU that the stage does not use yet. The task shares a place in two cases: no separate
// place has room, or the separate place has at least two failures and a shared place has fewer.
func (p *planner) memberOfferAmong(nodes []*wire.Node, s *wire.Stage, occupied places, failed failures) (offer, bool) {
	separate, ok := p.bestOfferAmong(nodes, s, occupied, failed)
	if ok && separate.failures <= 1 {
		return separate, true
	}
	shared, canShare := p.bestOfferAmong(nodes, s, nil, failed)
	if !ok || shared.failures < separate.failures {
		return shared, canShare
	}
	return separate, true
}

// growElastic gives each elastic stage, in job order, a task on every node and GPU that it does not use yet, up to the
// stage's limit. It skips the nodes that cannot share a round with the stage's nodes. It then grants the spare cores of the nodes
// to the newly assigned tasks.
func (p *planner) growElastic() {
	for _, g := range p.growing {
		p.beginTurn(g.s, false)
		occupied := p.occupied[stageID(g.s)]
		var indices []int // of the stage's placements in p.batch
		for k := range g.placed {
			indices = append(indices, g.first+k)
		}
		for assigned, k := range g.pending {
			linked := p.broken.linkedTo(occupied, p.allowedNodes(g.s))
			o, ok := p.bestOfferAmong(linked, g.s, occupied, g.failed)
			if ok && o.failures > 0 && g.s.Kind == stagekind.Extract {
				break // the members share their retries, so one faulty worker would fail the stage
			}
			if !ok || p.placed >= maxPlacements {
				p.postponeGrowth(g, len(g.pending)-assigned)
				break
			}
			occupied.add(o.node.ID, o.granted)
			indices = append(indices, len(p.batch))
			p.batch = append(p.batch, p.assignTask(k, g.s, o))
		}
		p.spreadCores(indices)
	}
}

// postponeGrowth records that no node has room for the tasks by which an elastic stage could grow.
func (p *planner) postponeGrowth(g growingStage, tasks int) {
	if g.s.Kind == stagekind.Extract && len(g.failed) > 0 {
		return // it might preempt a task on a worker that it then avoids
	}
	u := unplacedTasks{s: g.s, tasks: tasks, minTasks: 1, isGrowth: true, reserved: p.reservedGPUs}
	p.unplacedGrowth = append(p.unplacedGrowth, u)
}

// spreadCores grants spare cores round-robin to the placements at the given indices of p.batch. It stops when no
// placement can use another core or find one on its node.
func (p *planner) spreadCores(indices []int) {
	for {
		grantedAny := false
		for _, k := range indices {
			granted := &p.batch[k].Granted
			n, _ := p.v.Node(nil, p.batch[k].Node)
			if grantsSpareCores(*granted) && p.spareCores(n) > 0 && granted.Cores < usableCores(n, *granted) {
				p.free[n.ID] = p.free[n.ID].Less(wire.Resources{Cores: 1})
				granted.Cores++
				grantedAny = true
			}
		}
		if !grantedAny {
			return
		}
	}
}

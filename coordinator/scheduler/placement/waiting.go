package placement

import (
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// unplacedTasks are tasks of a stage for which no node had room.
type unplacedTasks struct {
	s        *wire.Stage
	tasks    int
	minTasks int // the stage can make progress only if at least this many of the tasks are placed
	// isGrowth is true if the stage makes progress without the tasks. Each such task of an elastic stage needs a node or GPU
	// that the stage does not use yet.
	isGrowth bool
	reserved places // GPUs that are withheld from these tasks
}

// postpone handles tasks for which no node has room. If recalling other tasks makes room, it recalls them. Otherwise it
// reserves the resources that the stage needs for its minimum. It reports whether the tasks are about to get their places.
func (p *planner) postpone(u unplacedTasks) (isImminent bool) {
	p.hasUnplaced = true
	u.reserved = p.reservedGPUs
	if u.s.Job == p.explainedJob && !u.isGrowth {
		p.explainWait(u)
	}

	if u.isGrowth {
		p.unplacedGrowth = append(p.unplacedGrowth, u)
	} else if p.makeRoom(u) {
		isImminent = true
	} else {
		p.reserveMinimum(u)
	}
	needsWholePlaces := u.s.GPU > 0 || state.NeedsIsolation(u.s)
	if needsWholePlaces && p.canEverFit(u.s, u.minTasks) {
		p.reserveGPUs(u.s, u.minTasks)
		p.reserveProcess(u.s)
	}
	return isImminent
}

// canEverFit reports whether further tasks of a stage fit once all other tasks have ended. Services never end.
func (p *planner) canEverFit(s *wire.Stage, tasks int) bool {
	_, ok := p.planMinimum(unplacedTasks{s: s, minTasks: tasks}, byNode{}, everyTenant)
	return ok
}

// FindWaitingJob returns a job above the given priority that has a stage without its minimum, or nil. It ignores stages that
// cannot fit even when all other tasks have ended.
func FindWaitingJob(v *state.View, priority int) *wire.Job {
	var p *planner
	for _, j := range v.OpenJobs() {
		if j.Priority <= priority {
			continue
		}
		if p == nil {
			p = newPlanner(v, 0)
		}
		for s := range v.Ready(j.ID) {
			missing := p.countMissing(s)
			if missing > 0 && s.Run == jobfile.Gang {
				missing = s.Tasks
			}
			isGrowth := s.Run == jobfile.Batch && p.hasRunningTask(s)
			if missing > 0 && !isGrowth && p.canEverFit(withMemoryEstimate(v, s), missing) {
				return j
			}
		}
	}
	return nil
}

// ExplainReservations returns a clause for each stage of a job that would fit if no free resources were reserved, by the stage's
// name. It costs as much as Decide, so it skips a job that is alone: such a job can wait only for its own stages.
func ExplainReservations(v *state.View, job string, now int64) map[string]string {
	if len(v.OpenJobs()) < 2 {
		return nil
	}
	p := newPlanner(v, now)
	p.explainedJob = job
	p.explanations = map[string]string{}
	p.decide()
	return p.explanations
}

// explainWait records an explanation if the free resources suffice for unplaced tasks.
func (p *planner) explainWait(u unplacedTasks) {
	var fitting []string // a node for each task that fits
	for _, n := range p.allowedNodes(u.s) {
		for free := p.free[n.ID]; len(fitting) < u.minTasks; {
			o, ok := p.offerOf(u.s, n, free, nil)
			if !ok {
				break
			}
			free = free.Less(o.granted)
			fitting = append(fitting, n.ID)
		}
	}
	if len(fitting) < u.minTasks || state.NeedsIsolation(u.s) || p.placed >= maxPlacements {
		return
	}
	owner := "another stage" // that waits for a GPU, or must run alone
	isInTheWay := func(r reservation) bool {
		return p.isBoundBy(r) && slices.ContainsFunc(fitting, func(node string) bool { return r.resources[node] != wire.Resources{} })
	}
	if k := slices.IndexFunc(p.reservations, isInTheWay); k >= 0 {
		owner = "job " + p.reservations[k].stage.Job
	}
	p.explanations[u.s.Name] = "the free resources are reserved for " + owner
}

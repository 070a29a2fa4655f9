package placement

import (
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// patience is how long a stage below its minimum waits for its missing workers before it gives way, in milliseconds. It covers a
// restart or a reboot. A task that takes one of the remaining workers may run for hours, and cannot always be recalled.
const patience = 5 * 60_000

// A team is what the leader remembers about an elastic stage whose minimum is above one.
type team struct {
	// workers has the worker of each task that the stage had when it last had its minimum.
	workers []string
	// patientUntil is the end of the stage's patience in Unix milliseconds. It is 0 while the stage has its minimum.
	patientUntil int64
}

// followTeams returns the team of each stage in p.teamStages, by JOB/STAGE.
func (p *planner) followTeams(last Queue) map[string]team {
	teams := map[string]team{}
	for _, s := range p.teamStages {
		if p.belowMinimum[stageID(s)] {
			teams[stageID(s)] = shortTeam(p.v, s, last.teams[stageID(s)], p.now)
		} else {
			teams[stageID(s)] = team{workers: workersOf(p.v, s)}
		}
	}
	return teams
}

// shortTeam returns the team of a stage that is below its minimum. The patience ends early if so many of its workers have been removed
// that the others cannot restore the minimum.
func shortTeam(v *state.View, s *wire.Stage, last team, now int64) team {
	t := team{workers: last.workers, patientUntil: now + patience}
	if last.patientUntil != 0 {
		t.patientUntil = min(last.patientUntil, t.patientUntil) // the clock may have been set back
	}
	if t.workers == nil { // a new leader has not seen the stage with its minimum
		t.workers = v.LastWorkers(s)
	}

	remaining := 0
	for _, id := range t.workers {
		if _, ok := v.Node(nil, id); ok {
			remaining++
		}
	}
	if remaining < min(s.Min, len(t.workers)) {
		t.patientUntil = min(t.patientUntil, now)
	}
	return t
}

// workersOf returns the worker of each running task of a stage.
func workersOf(v *state.View, s *wire.Stage) (workers []string) {
	for k := range v.RunningTasks(s.Job, s.Name) {
		workers = append(workers, k.Node)
	}
	return workers
}

// findDown returns a worker of the team that is down, or "".
func (t team) findDown(v *state.View) string {
	for _, id := range t.workers {
		if n, ok := v.Node(nil, id); ok && n.Status == wire.NodeDown {
			return id
		}
	}
	return ""
}

// isPatient reports whether an idle task still keeps its place from the stage whose turn it is, and requests a wake-up for the end
// of that time. Higher priorities, replicas and stages that have lost their minimum need not wait.
func (p *planner) isPatient(k *wire.Task) bool {
	if p.priorityOf(k) < p.turn.priority || p.turn.isService() || p.turn.isResuming() {
		return false
	}
	end := p.queue.teams[k.Job+"/"+k.Stage].patientUntil
	if end <= p.now {
		return false
	}
	p.next = min(p.next, end)
	return true
}

// explainPatience records that a stage is held back, if its unplaced tasks will fit once the patience of other stages ends.
func (p *planner) explainPatience(u unplacedTasks) {
	_, isExplained := p.queue.HeldBack[u.s.Job][u.s.Name]
	if isExplained || len(p.teamStages) == 0 {
		return
	}
	victims := p.findVictims(u)
	if !slices.ContainsFunc(victims, p.isPatient) {
		return
	}
	plan := p.planPreemption(u, victims)
	k := slices.IndexFunc(plan.victims, p.isPatient)
	if k < 0 || plan.tasks < u.minTasks {
		return
	}
	idle := plan.victims[k]
	p.queue.holdBack(u.s, state.Hold{Job: idle.Job, IsPatient: true, Awaited: p.queue.teams[idle.Job+"/"+idle.Stage].findDown(p.v)})
}

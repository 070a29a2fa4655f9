package placement

import (
	"cmp"
	"slices"

	"cohort/coordinator/wire"
)

// silenceLimit returns how long a broken round waits for the silent members, which have sent no request. The result is
// in milliseconds.
//
// The wait is short (requestWait) if no member is accused, or if the reporters that nobody accuses outnumber the silent
// members. Otherwise it is long (verdictWait), because a reporter may itself be cut off. Such a member also reports a
// failed connection, and may do so first: a newcomer has the shortest timeout, because it does not know how long a step
// takes.
func (rs *roundState) silenceLimit() int64 {
	accused := map[string]bool{}
	for _, request := range rs.memberRequests {
		if request.Accused != "" {
			accused[request.Accused] = true
		}
	}
	trusted := 0
	for task := range rs.memberRequests {
		if !accused[task] {
			trusted++
		}
	}
	if len(accused) == 0 || trusted > rs.countSilent() {
		return requestWait
	}
	return verdictWait
}

// excludeAccused decides which member is to blame for a broken round, and returns staying without that member. It
// updates the stage's count of failed rounds and its exclusions.
//
// No member is blamed if the round completed a step or lost a member. Otherwise the silent members are blamed; the
// caller has already left them out of staying. If no member is silent, the member with the most failed connections is
// blamed. That member is excluded from the second consecutive failed round on, or at once if it has been excluded
// before.
func (rs *roundState) excludeAccused(staying []*wire.Task) []*wire.Task {
	if rs.hasCompletedStep() {
		rs.memory.failedRounds = 0
		for _, k := range rs.members {
			delete(rs.memory.exclusions, k.ID)
		}
		return staying
	}
	if rs.lost > 0 { // the lost member explains the failure
		rs.memory.failedRounds = 0
		return staying
	}

	aboveMinimum := len(staying) + len(rs.ready) - max(rs.s.Min, 1)
	if aboveMinimum < 0 {
		return staying // no round follows yet, so this round is judged again later
	}
	if rs.countSilent() > 0 {
		rs.excludeSilent()
		return staying
	}
	rs.memory.failedRounds++
	// An exclusion must leave at least one member, and must not take the stage below its minimum.
	if len(staying) < 2 || aboveMinimum == 0 {
		return staying
	}

	worst := rs.worstConnected(staying)
	wasExcludedBefore := rs.memory.exclusions[worst.ID].times > 0
	if rs.memory.failedRounds < 2 && !wasExcludedBefore {
		return staying
	}
	rs.exclude(worst)
	return slices.DeleteFunc(staying, func(k *wire.Task) bool { return k == worst })
}

// hasCompletedStep reports whether any member completed a training step before the round broke.
func (rs *roundState) hasCompletedStep() bool {
	for _, request := range rs.memberRequests {
		if request.Steps > 0 {
			return true
		}
	}
	return false
}

// worstConnected returns the member with the most failed connections. In a tie, it returns the newest member.
func (rs *roundState) worstConnected(members []*wire.Task) *wire.Task {
	failed := rs.countFailedConnections()
	return slices.MaxFunc(members, func(x, y *wire.Task) int {
		return cmp.Or(cmp.Compare(failed[x.ID], failed[y.ID]), compareAge(x, y))
	})
}

// compareAge orders tasks from the oldest assignment to the newest.
func compareAge(x, y *wire.Task) int {
	return cmp.Or(cmp.Compare(x.Token, y.Token), cmp.Compare(x.Index, y.Index))
}

// countFailedConnections returns, by task ID, the number of members that a member could not connect with. A failed
// connection counts once against each of its ends, whichever end has reported it.
func (rs *roundState) countFailedConnections() map[string]int {
	failed := map[string]int{}
	for task, request := range rs.memberRequests {
		if request.Accused == "" {
			continue
		}
		failed[task]++
		isMutual := rs.memberRequests[request.Accused].Accused == task
		if !isMutual { // otherwise the other end's request counts the failure against it
			failed[request.Accused]++
		}
	}
	return failed
}

// excludeSilent excludes the members that have sent no request. They would otherwise rejoin in the next round.
func (rs *roundState) excludeSilent() {
	for _, k := range rs.members {
		if _, asked := rs.memberRequests[k.ID]; !asked {
			rs.exclude(k)
		}
	}
}

// exclude temporarily keeps a task out of rounds. The duration doubles with each exclusion, up to maxExclusion.
func (rs *roundState) exclude(k *wire.Task) {
	const maxDoublings = 10 // keeps the shift from overflowing
	e := rs.memory.exclusions[k.ID]
	duration := int64(exclusionTime) << min(e.times, maxDoublings)
	e.until = rs.now + min(duration, maxExclusion)
	e.times++
	rs.memory.exclusions[k.ID] = e
}

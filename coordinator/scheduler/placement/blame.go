package placement

import (
	"cmp"
	"slices"

	"cohort/coordinator/wire"
)

// silenceLimit returns how long a broken round waits for the members that have sent no request, in milliseconds.
//
// A member that is cut off also reports a failed connection, and may do so first: a newcomer has the shortest timeout,
// because it does not know how long a step takes. The silent members are therefore blamed at once only if they are
// outnumbered by reporters that nobody accuses.
func (a *roundState) silenceLimit() int64 {
	accused := map[string]bool{}
	for _, w := range a.broken {
		if w.Accused != "" {
			accused[w.Accused] = true
		}
	}
	trusted := 0
	for task := range a.broken {
		if !accused[task] {
			trusted++
		}
	}
	if len(accused) == 0 || trusted > a.countSilent() {
		return requestWait
	}
	return verdictWait
}

// excludeAccused returns the given members, without any member that must skip the next round. If rounds keep breaking
// before a step is completed, it excludes the member with the most failed connections.
func (a *roundState) excludeAccused(stay []*wire.Task) []*wire.Task {
	for _, w := range a.broken {
		if w.Steps > 0 {
			a.memory.failedRounds = 0
			for _, k := range a.members {
				delete(a.memory.exclusions, k.ID)
			}
			return stay
		}
	}
	if a.lost > 0 {
		a.memory.failedRounds = 0
		return stay
	}
	spare := len(stay) + len(a.ready) - max(a.s.Min, 1)
	if spare < 0 {
		return stay // no round follows yet, so this round is judged again later
	}
	if a.countSilent() > 0 {
		a.excludeSilent()
		return stay
	}
	a.memory.failedRounds++
	if len(stay) < 2 || spare == 0 {
		return stay
	}
	failed := a.countFailedConnections()
	worst := slices.MaxFunc(stay, func(x, y *wire.Task) int {
		return cmp.Or(cmp.Compare(failed[x.ID], failed[y.ID]), compareAge(x, y))
	})
	if a.memory.failedRounds < 2 && a.memory.exclusions[worst.ID].times == 0 {
		return stay
	}
	a.exclude(worst)
	return slices.DeleteFunc(stay, func(k *wire.Task) bool { return k == worst })
}

// compareAge orders tasks from the oldest assignment to the newest.
func compareAge(x, y *wire.Task) int {
	return cmp.Or(cmp.Compare(x.Token, y.Token), cmp.Compare(x.Index, y.Index))
}

// countFailedConnections returns, by task ID, the number of members that a member could not connect with. A failed
// connection counts once against each of its ends, whichever end has reported it.
func (a *roundState) countFailedConnections() map[string]int {
	failed := map[string]int{}
	for task, w := range a.broken {
		if w.Accused == "" {
			continue
		}
		failed[task]++
		if a.broken[w.Accused].Accused != task {
			failed[w.Accused]++
		}
	}
	return failed
}

// excludeSilent excludes the members that have sent no request. They would otherwise rejoin in the next round.
func (a *roundState) excludeSilent() {
	for _, k := range a.members {
		if _, asked := a.broken[k.ID]; !asked {
			a.exclude(k)
		}
	}
}

// exclude temporarily keeps a task out of rounds. The duration doubles with each exclusion.
func (a *roundState) exclude(k *wire.Task) {
	b := a.memory.exclusions[k.ID]
	b.until = a.now + min(int64(exclusionTime)<<min(b.times, 10), maxExclusion)
	b.times++
	a.memory.exclusions[k.ID] = b
}

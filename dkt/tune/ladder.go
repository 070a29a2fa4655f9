package tune

import "slices"

// rungID identifies one rung of one trial. A rung is a stage of successive halving, with its own training budget.
type rungID struct{ number, rung int }

// bracketResult is the progress of a bracket, which is a group of trials that compete in successive halving (Jamieson
// and Talwalkar 2016).
type bracketResult struct {
	started []rungID       // started rungs, lowest first
	ended   map[int]Result // each trial's result on the highest rung that it finished, by trial number
	pruned  []int          // trials that have lost a comparison
	closed  bool           // true once every rung has its results
}

// climbRungs replays successive halving for one bracket from the results so far. The argument members lists the
// bracket's trial numbers, keep is Study.Reduction, and top is the index of the last rung. If hasBaseline is true,
// trial 0 advances in addition to the winners, unless it has failed.
func climbRungs(members []int, results map[rungID]Result, keep, top int, hasBaseline bool) bracketResult {
	l := bracketResult{ended: map[int]Result{}}
	for rung := 0; rung <= top; rung++ {
		var here []Result
		for _, n := range members {
			l.started = append(l.started, rungID{n, rung})
			if r, ok := results[rungID{n, rung}]; ok {
				here = append(here, r)
				l.ended[n] = r
			}
		}
		if len(here) < len(members) {
			return l
		}
		keepsBaseline := hasBaseline && slices.Contains(members, 0) && !l.ended[0].fails()
		members = pickWinners(here, keep)
		if keepsBaseline && !slices.Contains(members, 0) {
			members = slices.Insert(members, 0, 0)
		}
		for _, r := range here {
			if rung < top && !r.fails() && !slices.Contains(members, r.Number) {
				l.pruned = append(l.pruned, r.Number)
			}
		}
	}
	l.closed = true
	return l
}

// pickWinners returns the sorted numbers of the trials that advance to the next rung. These are the best 1/keep of the
// trials, but at least one. Failed trials never advance.
func pickWinners(here []Result, keep int) []int {
	slices.SortFunc(here, compareResults)
	var out []int
	for _, r := range here[:min(len(here), max(len(here)/max(keep, 1), 1))] {
		if !r.fails() {
			out = append(out, r.Number)
		}
	}
	slices.Sort(out)
	return out
}

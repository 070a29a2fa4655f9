package tune

import (
	"cmp"
	"math"
	"slices"
)

// observation is an earlier trial's values and result, from which a new trial is proposed. Result is from the highest
// rung that the proposal may use (see observationsFor).
type observation struct {
	Result
	point []float64 // the trial's values, in the order of the space
}

// compareResults orders results from best to worst: successes before failures, then higher rungs first, then higher
// values, then lower trial numbers.
func compareResults(a, b Result) int {
	if x, y := a.fails(), b.fails(); x != y {
		if y {
			return -1
		}
		return 1
	}
	if !a.fails() {
		if c := cmp.Or(cmp.Compare(b.Rung, a.Rung), cmp.Compare(b.Value, a.Value)); c != 0 {
			return c
		}
	}
	return cmp.Compare(a.Number, b.Number)
}

// fails reports whether the trial failed or its value is NaN.
func (r Result) fails() bool { return r.Failed || r.Value != r.Value }

// propose returns the hyperparameter values of trial n. The earlier trials are passed in two lists: those whose results
// it may use (seen, sorted by number), and the rest (unseen, hyperparameter values only).
func (s Study) propose(n int, domains []domain, seen []observation, unseen [][]float64) []float64 {
	if s.Sampler == TPE && n >= s.Startup && len(seen) > 0 {
		return s.proposeTPE(n, domains, seen, unseen)
	}
	point := make([]float64, len(domains))
	for k, d := range domains {
		c := newStream(s.Seed, n, d.Name)
		if d.isChoice() {
			point[k] = float64(c.below(len(d.Values)))
		} else {
			point[k] = d.nearest(c.between(d.from, d.to))
		}
	}
	return point
}

// candidates is the number of values that TPE draws for a hyperparameter before it picks the most promising.
const candidates = 24

// proposeTPE splits the observed trials into two groups: the best tenth (at most 25) and the rest. For each
// hyperparameter, it picks the candidate that is most likely under the first group relative to the second. Trials
// without a result join the second group (Optuna's "constant liar"), so that concurrent trials differ from each other.
func (s Study) proposeTPE(n int, domains []domain, seen []observation, unseen [][]float64) []float64 {
	below := min((len(seen)+9)/10, 25)
	order := slices.Clone(seen)
	slices.SortFunc(order, func(a, b observation) int { return compareResults(a.Result, b.Result) })
	for _, part := range [][]observation{order[:below], order[below:]} {
		slices.SortFunc(part, func(a, b observation) int { return cmp.Compare(a.Number, b.Number) })
	}
	good := pointsOf(order[:below])
	bad := append(pointsOf(order[below:]), unseen...)
	point := make([]float64, len(domains))
	for k, d := range domains {
		if d.count() == 1 {
			point[k] = d.at(0)
			continue
		}
		best := newParzen(d, columnOf(good, k))
		rest := newParzen(d, columnOf(bad, k))
		point[k] = chooseCandidate(best, rest, newStream(s.Seed, n, d.Name))
	}
	return point
}

// chooseCandidate draws candidates from the distribution good, and returns the candidate x that maximises
// good.density(x) / bad.density(x). The first one wins a tie.
func chooseCandidate(good, bad parzen, c *stream) (chosen float64) {
	best := math.Inf(-1)
	tried := make([]float64, 0, candidates)
	for range candidates {
		x := good.draw(c)
		if slices.Contains(tried, x) { // common for hyperparameters with few values
			continue
		}
		tried = append(tried, x)
		if gain := good.density(x) / bad.density(x); gain > best {
			best = gain
			chosen = x
		}
	}
	return chosen
}

func pointsOf(of []observation) [][]float64 {
	out := make([][]float64, len(of))
	for i, o := range of {
		out[i] = o.point
	}
	return out
}

func columnOf(of [][]float64, k int) []float64 {
	out := make([]float64, len(of))
	for i, point := range of {
		out[i] = point[k]
	}
	return out
}

package tune

import (
	"cmp"
	"math"
	"slices"
)

// MinImportanceTrials is the minimum number of results from which importance is estimated. It gives three bins of four
// trials. Two bins cannot see an optimum in the middle of a range, so they would call the deciding hyperparameter unimportant.
const MinImportanceTrials = 12

// Importance returns the fraction of the objective's variance, from 0 to 1, that each hyperparameter explains by
// itself. This is the first-order term of a functional ANOVA, corrected for chance (ε², Kelley 1935).
//
// It ignores failed trials, and uses only the results of the first rung (see Study.Rungs), where all trials are
// comparable. The n trials are divided into √n bins of equal size by each numeric hyperparameter, and equal values
// share a bin. If the sampler made two hyperparameters correlated, each is also credited with some of the other's
// effect.
//
// It returns nothing for fewer than MinImportanceTrials results, and omits a choice with fewer than two results per value.
func (s Study) Importance(results []Result) map[string]float64 {
	w := s.walkResults(results)
	out := map[string]float64{}
	var value []float64
	var points [][]float64
	for n, p := range w.points {
		if r, ok := w.results[rungID{n, 0}]; ok && !r.fails() {
			value = append(value, r.Value)
			points = append(points, p)
		}
	}
	if len(value) < MinImportanceTrials {
		return out
	}
	for k, d := range w.domains {
		at := make([]float64, len(points))
		for i, p := range points {
			at[i] = p[k]
		}
		bins := binsOf(at, d.isChoice())
		if count := slices.Max(bins) + 1; 2*count <= len(value) {
			out[d.Name] = explainedVariance(value, bins)
		}
	}
	return out
}

// binsOf returns the bin of each value. For a choice, each distinct value has its own bin.
func binsOf(at []float64, choice bool) []int {
	order := make([]int, len(at))
	for k := range order {
		order[k] = k
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(at[a], at[b]) })
	out := make([]int, len(at))
	count := max(int(math.Sqrt(float64(len(at)))), 1)
	for rank, k := range order {
		switch {
		case rank > 0 && at[k] == at[order[rank-1]]:
			out[k] = out[order[rank-1]]
		case choice && rank > 0:
			out[k] = out[order[rank-1]] + 1
		case !choice:
			out[k] = rank * count / len(at)
		}
	}
	return out
}

// explainedVariance returns the fraction of the variance that lies between the bins, after subtracting (bins − 1) times
// the within-bin mean square.
func explainedVariance(value []float64, part []int) float64 {
	count := map[int]int{}
	sum := map[int]float64{}
	mean := 0.0
	for k, v := range value {
		count[part[k]]++
		sum[part[k]] += v
		mean += v
	}
	mean /= float64(len(value))
	within := 0.0
	all := 0.0
	for k, v := range value {
		p := part[k]
		in := v - sum[p]/float64(count[p])
		of := v - mean
		within += float64(in * in)
		all += float64(of * of)
	}
	free := len(value) - len(count)
	if !(all > 0) {
		return 0
	}
	noise := float64(float64(len(count)-1) * (within / float64(free)))
	return max((all-within-noise)/all, 0)
}

package tune

import (
	"cmp"
	"slices"
)

// maxGrid is the largest number of points that a grid may have.
const maxGrid = 1 << 20

// gridSize returns the number of grid points. It stops counting once the number exceeds maxGrid.
func gridSize(domains []domain) int {
	size := 1
	for _, d := range domains {
		size *= d.count()
		if size > maxGrid {
			break
		}
	}
	return size
}

// TrialCount returns the number of trials that the study runs. It is less than Trials if a grid has fewer points.
func (s Study) TrialCount() int {
	if s.Sampler == Grid {
		return min(s.Trials, gridSize(s.domains()))
	}
	return s.Trials
}

// gridPoints returns every grid point, in trial order. The order is shuffled, so that a study that ends early has still
// sampled all regions of the space.
func (s Study) gridPoints(domains []domain) [][]float64 {
	points := make([][]float64, gridSize(domains))
	draws := make([]uint64, len(points))
	order := make([]int, len(points))
	for k := range points {
		c := newStream(s.Seed, k, "")
		draws[k] = uint64(c.word())<<32 | uint64(c.word())
		order[k] = k
		points[k] = make([]float64, len(domains))
		at := k
		for j, d := range domains {
			points[k][j] = d.at(at % d.count())
			at /= d.count()
		}
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Or(cmp.Compare(draws[a], draws[b]), cmp.Compare(a, b)) })
	out := make([][]float64, len(points))
	for k, from := range order {
		out[k] = points[from]
	}
	return out
}

package parallel_test

import (
	"slices"
	"testing"

	"cohort/dataplane/support/parallel"
)

func TestRangesAndChunks_CoverEachIndexOnce(t *testing.T) {
	t.Parallel()
	for _, threads := range []int{0, 1, 3, 64} {
		for _, n := range []int{0, 1, 10} {
			visits := make([]int, n)
			visit := func(from, end int) {
				for k := from; k < end; k++ {
					visits[k]++
				}
			}
			parallel.Ranges(threads, n, visit)
			parallel.Chunks(threads, n, 3, visit)
			if slices.ContainsFunc(visits, func(count int) bool { return count != 2 }) {
				t.Errorf("%d threads: got the visits %v, want one each by both functions", threads, visits)
			}
		}
	}
}

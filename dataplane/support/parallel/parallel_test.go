package parallel_test

import (
	"slices"
	"testing"

	"cohort/dataplane/support/parallel"
)

func TestRanges_CoverEachIndexOnce(t *testing.T) {
	t.Parallel()
	for _, threads := range []int{0, 1, 3, 64} {
		for _, n := range []int{0, 1, 10} {
			visits := make([]int, n)
			parallel.Ranges(threads, n, func(from, end int) {
				for k := from; k < end; k++ {
					visits[k]++
				}
			})
			if slices.ContainsFunc(visits, func(count int) bool { return count != 1 }) {
				t.Errorf("%d threads: got the visits %v, want one each", threads, visits)
			}
		}
	}
}

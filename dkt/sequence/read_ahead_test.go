package sequence

import (
	"slices"
	"testing"
	"testing/synctest"

	"cohort/kernels"
)

// numberedSet returns a set of n sequences, whose IDs are their indices.
func numberedSet(n int) *Set {
	set := &Set{}
	for k := range n {
		set.Seqs = append(set.Seqs, kernels.Sequence{ID: uint32(k)})
	}
	return set
}

func TestReadAhead_KeepsTheOrder(t *testing.T) {
	for _, n := range []int{0, 1, readAheadSequences, 3*readAheadSequences + 1} {
		set := numberedSet(n)
		want := set.Order(1, 0)
		var got []int32
		for q := range set.ReadAhead(want) {
			got = append(got, int32(q.ID))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%d sequences: got the IDs %v, want %v", n, got, want)
		}
	}
}

func TestReadAhead_EndsItsGoroutineAfterABreak(t *testing.T) {
	synctest.Test(t, func(*testing.T) { // fails if a goroutine stays blocked
		set := numberedSet(5 * readAheadSequences)
		for range set.ReadAhead(set.Order(1, 0)) {
			synctest.Wait()
			break
		}
	})
}

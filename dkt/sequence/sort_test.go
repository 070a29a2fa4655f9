package sequence

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func randomKeys(n int, mask uint64) []uint64 {
	r, keys := rand.New(rand.NewPCG(1, 2)), make([]uint64, n)
	for k := range keys {
		keys[k] = r.Uint64() & mask
	}
	return keys
}

func TestSortedIndices_SortsByKeyAndThenByIndex(t *testing.T) {
	for _, mask := range []uint64{math.MaxUint64, 7<<61 | 3, 0xff, 0} {
		for _, n := range []int{0, 1, 3, 4, 5, 64, 1000} {
			keys, want := randomKeys(n, mask), make([]int32, n)
			for k := range want {
				want[k] = int32(k)
			}
			slices.SortFunc(want, func(a, b int32) int { return cmp.Or(cmp.Compare(keys[a], keys[b]), cmp.Compare(a, b)) })
			if got := sortedIndices(keys); !slices.Equal(got, want) {
				t.Errorf("%d keys with mask %x: got %v, want %v", n, mask, got, want)
			}
		}
	}
}

func BenchmarkSortedIndices(b *testing.B) {
	keys := randomKeys(100_000, math.MaxUint64)
	for b.Loop() {
		sortedIndices(keys)
	}
}

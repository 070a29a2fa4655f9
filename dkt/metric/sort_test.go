package metric

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestSortByKey_MatchesStableSortOfLogits(t *testing.T) {
	r, inf := rand.New(rand.NewPCG(1, 2)), float32(math.Inf(1))
	special := []float32{0, float32(math.Copysign(0, -1)), inf, -inf, math.SmallestNonzeroFloat32, -math.SmallestNonzeroFloat32, 1, -1}
	for _, n := range []int{0, 1, 2, 5000} {
		z, got := make([]float32, n), make([]sortEntry, n)
		for k := range z {
			if z[k] = float32(r.NormFloat64()); k%3 == 0 {
				z[k] = special[r.IntN(len(special))]
			}
			got[k] = sortEntry{sortKey(z[k]), uint32(k)}
		}
		want := slices.Clone(got)
		slices.SortStableFunc(want, func(a, b sortEntry) int { return cmp.Compare(z[a.value], z[b.value]) })
		if sortByKey(got); !slices.Equal(got, want) {
			t.Errorf("%d logits: the order differs from that of a stable comparison sort", n)
		}
	}
}

func BenchmarkCompute(b *testing.B) {
	const answers = 2_000_000
	r, z, right := rand.New(rand.NewPCG(1, 2)), make([]float32, answers), make([]uint8, answers)
	for k := range z {
		z[k], right[k] = float32(r.NormFloat64()), uint8(r.IntN(2))
	}
	for b.Loop() {
		if _, err := Compute(z, right); err != nil {
			b.Fatal(err)
		}
	}
}

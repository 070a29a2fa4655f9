package vector

import (
	"math"
	"slices"
	"testing"

	"cohort/kernels"
)

// Every lane and the remainder of a row round ties to even, and detect a value that is out of range.
func TestFixed_RoundsAndChecksEveryPosition(t *testing.T) {
	const n = 19
	values := []float32{
		0x1p-31, 0x3p-31, -0x5p-31, 0x1.000002p-31, math.SmallestNonzeroFloat32, 0x1.fffffep14, -0x1.fffffep14,
		kernels.FixedLimit, -kernels.FixedLimit, float32(math.Inf(-1)), float32(math.NaN()),
	}
	for path, o := range pathsUnderTest(t) {
		for _, x := range values {
			for at := range n {
				src, got, want := make([]float32, n), slices.Repeat([]int64{7}, n+1), slices.Repeat([]int64{7}, n+1)
				src[at] = x
				q, wantOK := kernels.ToFixed(x)
				want[at] += q
				if ok := o.Fixed(got[:n], src); ok != wantOK || (ok && !slices.Equal(got, want)) {
					t.Fatalf("%s, %x at %d: got %d, %t; want %d, %t", path, x, at, got, ok, want, wantOK)
				}
			}
		}
	}
}

func TestMean_ChecksEveryPosition(t *testing.T) {
	const n, limit = 19, kernels.SumLimit
	for path, o := range pathsUnderTest(t) {
		for _, q := range []int64{limit - 1, 1 - limit, limit, -limit, math.MaxInt64, math.MinInt64} {
			for at := range n {
				src, got, want := make([]int64, n), make([]float32, n+1), make([]float32, n+1)
				src[at], want[at] = q, kernels.FromFixed(q, kernels.Scale(3))
				wantOK := q < limit && q > -limit
				if ok := o.Mean(got[:n], src, kernels.Scale(3)); ok != wantOK || (ok && !slices.Equal(got, want)) {
					t.Fatalf("%s, %d at %d: got %x, %t; want %x, %t", path, q, at, got, ok, want, wantOK)
				}
			}
		}
	}
}

package vector

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"unsafe"

	"cohort/kernels"
)

// batch holds the operands for testing the batch operations.
type batch struct {
	from, to       []float32
	moment, square []float32 // Adam's first and second moments for the field to
	sums           []int64
	keep           []byte
	index          [3][]int32 // three lists of random row indices
	factor         []float32
	units          int
}

func newBatch(r *rand.Rand, rows, groups int) *batch {
	b := &batch{units: groups * GroupUnits}
	b.from, b.to = make([]float32, rows*b.units), make([]float32, rows*b.units)
	b.moment, b.square = make([]float32, rows*b.units), make([]float32, rows*b.units)
	b.sums, b.keep = make([]int64, rows*b.units), make([]byte, rows*b.units/8)
	for k := range b.from {
		b.from[k], b.to[k] = float32(r.NormFloat64()), float32(r.NormFloat64())
		if r.IntN(9) == 0 {
			b.from[k] = []float32{0, float32(math.Copysign(0, -1)), 1e-30}[r.IntN(3)]
		}
	}
	for k := range b.keep {
		b.keep[k] = byte(r.Uint32())
	}
	for range rows {
		for k := range b.index {
			b.index[k] = append(b.index[k], int32(r.IntN(rows)))
		}
		b.factor = append(b.factor, float32(r.NormFloat64()))
	}
	return b
}

func (b *batch) clone() *batch {
	c := *b
	c.moment, c.square = slices.Clone(b.moment), slices.Clone(b.square)
	c.to, c.sums, c.keep = slices.Clone(b.to), slices.Clone(b.sums), slices.Clone(b.keep)
	return &c
}

// run applies all batch operations in turn and returns the results of FixRows and DotRows.
func (b *batch) run(o Ops, factor *float32) (good bool, dots []float32) {
	rows, groups := len(b.factor), b.units/GroupUnits
	set := func(base unsafe.Pointer, bytes, k int) RowSet {
		return RowSet{base, bytes * b.units / 8, &b.index[k][0]}
	}
	from := func(k int) RowSet { return set(unsafe.Pointer(&b.from[0]), 32, k) }
	to := func(k int) RowSet { return set(unsafe.Pointer(&b.to[0]), 32, k) }
	keep, sums := set(unsafe.Pointer(&b.keep[0]), 1, 2), set(unsafe.Pointer(&b.sums[0]), 64, 0)
	o.SumRows(&SumRowsArgs{rows, groups, to(0), from(1), from(2), from(0)})
	o.PositiveRows(&PositiveRowsArgs{rows, groups, keep, from(1)})
	o.DropRows(&DropRowsArgs{rows, groups, to(1), from(2), keep, factor, 1.25})
	o.AddRows(&DropRowsArgs{rows, groups, to(2), from(0), keep, factor, 1.25})
	dots = make([]float32, rows)
	o.DotRows(&DotRowsArgs{rows, groups, from(1), to(2), &dots[0]})
	scalars := ScalarsOf(kernels.AdamStep{Beta1: 0.9, Beta2: 0.999, Rate: 0.01, Root: 2, Epsilon: 1e-8, Decay: 1e-3})
	each := make([]int32, rows) // distinct row indices
	for k := range each {
		each[k] = int32(rows - 1 - k)
	}
	v := to(0)
	v.Index, v.Base = &each[0], unsafe.Pointer(&b.square[0])
	theta, m := v, v
	theta.Base, m.Base = unsafe.Pointer(&b.to[0]), unsafe.Pointer(&b.moment[0])
	o.AdamRows(&AdamRowsArgs{rows, groups, theta, m, v, from(1), scalars, 1e-5})
	second := sums
	second.Index = &b.index[1][0]
	return o.FixRows(&FixRowsArgs{Rows: rows, Groups: groups, Src: to(2), To: [3]RowSet{sums, {}, second}}), dots
}

func TestBatchKernels_MatchPortablePath(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 3))
	for path, o := range pathsUnderTest(t) {
		for n := range 40 {
			want := newBatch(r, 1+n%13, 1+n%3)
			want.index[1][0] = 0
			got, factor := want.clone(), (*float32)(nil)
			if n%2 == 0 {
				factor = &want.factor[0]
			}
			if n > 13 {
				want.from[r.IntN(len(want.from))] = 1 << 20
			}
			wantGood, wantDots := want.run(portable{}, factor)
			good, dots := got.run(o, factor)
			if good != wantGood || !slices.Equal(dots, wantDots) || !slices.Equal(got.to, want.to) || !slices.Equal(got.keep, want.keep) ||
				good && !slices.Equal(got.sums, want.sums) {
				t.Fatalf("%s, batch %d: %t %v, want %t %v", path, n, good, dots, wantGood, wantDots)
			}
		}
	}
}

// FixRows skips a row whose index is negative.
func TestFixRows_SkipsNegativeIndex(t *testing.T) {
	for path, o := range pathsUnderTest(t) {
		src, sums, index := make([]float32, 2*GroupUnits), make([]int64, GroupUnits), []int32{0, -1}
		for k := range src {
			src[k] = float32(1 + k/GroupUnits)
		}
		rows := RowSet{unsafe.Pointer(&src[0]), 4 * GroupUnits, &[]int32{0, 1}[0]}
		o.FixRows(&FixRowsArgs{Rows: 2, Groups: 1, Src: rows, To: [3]RowSet{{unsafe.Pointer(&sums[0]), 0, &index[0]}}})
		if sums[0] != kernels.FixedOne || sums[GroupUnits-1] != kernels.FixedOne {
			t.Errorf("%s: %d", path, sums)
		}
	}
}

func TestScores_MatchLossAndItsDerivative(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates vector instructions for long: make test-all runs it")
	}
	r := rand.New(rand.NewPCG(1, 4))
	for path, o := range pathsUnderTest(t) {
		var z, right [1 << 14]float32
		for k := range z {
			if z[k], right[k] = float32(r.NormFloat64()*math.Exp(r.NormFloat64()*3)), float32(r.IntN(2)); k%2 == 0 {
				z[k] = math.Float32frombits(r.Uint32())
			}
			if !kernels.Finite(z[k]) {
				z[k] = 0
			}
		}
		var loss, slope [len(z)]float32
		o.Score(&ScoreArgs{&z[0], &right[0], &loss[0], &slope[0], len(z)})
		for k, z := range z {
			if l, s := kernels.CrossEntropy(z, right[k] != 0), kernels.Sigmoid(z)-right[k]; loss[k] != l || slope[k] != s {
				t.Fatalf("%s: %g, right %g: loss %g and slope %g, want %g and %g", path, z, right[k], loss[k], slope[k], l, s)
			}
		}
	}
}

package vector

import (
	"hash/crc32"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"unsafe"

	"cohort/kernels"
)

// drawTiny returns numbers that are subnormal, near 2^-70 or near 1, so that operands, products and sums underflow. It
// draws bits, which are the same on every machine.
func drawTiny(r *rand.Rand, n int) []float32 {
	v := make([]float32, n)
	for k := range v {
		exponent := []uint32{0, 0, 0, 1, 55, 60, 125, 127}[r.IntN(8)]
		v[k] = math.Float32frombits(r.Uint32()&0x807fffff | exponent<<23)
	}
	return v
}

// tinyRows returns random rows, and a set that selects them in order.
func tinyRows(r *rand.Rand, rows, width int) ([]float32, RowSet) {
	v, index := drawTiny(r, rows*width), make([]int32, rows)
	for k := range index {
		index[k] = int32(k)
	}
	return v, RowSet{unsafe.Pointer(&v[0]), 4 * width, &index[0]}
}

func tinyProducts(r *rand.Rand, o Ops) (results []float32) {
	const columns = 80
	_, panel := o.Tile()
	for rows := 1; rows <= 13; rows++ {
		k := 1 + rows%7
		a, b, c := drawTiny(r, rows*k), drawTiny(r, k*columns), drawTiny(r, rows*columns)
		var packed []float32
		for left := 0; left < columns; left += panel {
			for row := range slices.Chunk(b, columns) {
				packed = append(packed, row[left:min(left+panel, columns)]...)
			}
		}
		o.Product(&ProductArgs{
			A: &a[0], ARow: 4 * k, B: &packed[0], BPanel: 4 * k * panel, C: &c[0], CRow: 4 * columns, K: k, Rows: rows, Columns: columns,
			Add: rows % 2,
		})
		results = append(results, c...)
	}
	return results
}

func tinySparseProduct(r *rand.Rand, o Ops) []float32 {
	const rows, columns = 3, 3 * GroupUnits
	results, c := tinyRows(r, rows, columns)
	_, a := tinyRows(r, rows, GroupUnits)
	keep := RowSet{unsafe.Pointer(&[]uint32{1, 0x80000100, 0x1248}[0]), 4, a.Index}
	o.SparseProduct(&SparseProductArgs{rows, 3, c, a, keep, &drawTiny(r, GroupUnits*columns)[0], &drawTiny(r, columns)[0], 1.25})
	return results
}

func tinyLSTMStep(r *rand.Rand, o Ops) []float32 {
	const units = 48
	z, state := drawTiny(r, 4*units), drawTiny(r, 7*units)
	row := func(k int) *float32 { return &state[k*units] }
	o.Forward(&ForwardArgs{Z: &z[0], Stride: 4 * units, N: units, Gates: &z[0], Before: row(0), C: row(1), Tc: row(2), H: row(3)})
	gates := slices.Clone(z)
	o.Backward(&BackwardArgs{Gates: &z[0], Stride: 4 * units, N: units, Before: row(0), Tc: row(2), Head: row(4), After: row(5), Carry: row(6)})
	return slices.Concat(gates, z, state)
}

func tinyRowOperations(r *rand.Rand, o Ops) (results []float32) {
	for units := 8; units <= 56; units += 8 {
		a, b, keep := drawTiny(r, units), drawTiny(r, units), []byte{0xfe, 0xff, 0x7f, 0xdb, 0xff, 0xef, 0xfd}
		results = append(results, o.Dot(a, b), o.Dot(a[3:], b[3:]))
		o.Positive(&PositiveArgs{&keep[0], &b[0], units})
		o.Add(&AddArgs{&b[0], &a[0], &b[0], units})
		o.Scale(&ScaleArgs{&a[0], &a[0], units, &keep[0], 0.3, 1.25})
		results = slices.Concat(results, a, b)
	}
	return results
}

func tinyBatch(r *rand.Rand, o Ops) []float32 {
	const rows = 3
	sums, dst := tinyRows(r, rows, GroupUnits)
	dropped, a := tinyRows(r, rows, GroupUnits)
	_, b := tinyRows(r, rows, GroupUnits)
	keep := RowSet{unsafe.Pointer(&[]uint32{0xffff7ffe, 0xfbffffdf, 0xffffffff}[0]), 4, a.Index}
	factors, dots := []float32{0.3, 0x1p-60, 1}, make([]float32, rows)
	o.SumRows(&SumRowsArgs{rows, 1, dst, dst, a, b})
	o.PositiveRows(&PositiveRowsArgs{rows, 1, keep, b})
	o.AddRows(&DropRowsArgs{rows, 1, dst, b, keep, &factors[0], 1.25})
	o.DropRows(&DropRowsArgs{rows, 1, a, b, keep, &factors[0], 1.25})
	o.DotRows(&DotRowsArgs{rows, 1, a, b, &dots[0]})
	return slices.Concat(sums, dropped, dots)
}

func tinyAdam(r *rand.Rand, o Ops) []float32 {
	const n = 203
	theta, m, v, grad := drawTiny(r, n), drawTiny(r, n), drawTiny(r, n), drawTiny(r, n)
	for k := range v {
		v[k] = max(v[k], -v[k])
	}
	copy(m, []float32{0x1p-99, -0x1p-99, 0x1.fffffep-100, -0x1.fffffep-100}) // halved, these lie at and just below the thresholds
	copy(v, []float32{0x1p-119, 0x1.fffffep-120, 0x1p-119, 0x1.fffffep-120})
	clear(grad[:4])
	scalars := ScalarsOf(kernels.AdamStep{Beta1: 0.5, Beta2: 0.5, Rate: 0.01, Root: 2, Epsilon: 1e-8, Decay: 1e-3})
	o.Adam(theta, m, v, grad, &scalars)
	return slices.Concat(theta, m, v)
}

func tinyMeans(r *rand.Rand, o Ops) []float32 {
	sums, means := make([]int64, 43), make([]float32, 43)
	for k := range sums {
		sums[k] = int64(r.Uint64()) >> (12 + k)
	}
	o.Mean(means, sums, 0x1.3p-160)
	return means
}

func tinyScores(r *rand.Rand, o Ops) []float32 {
	const n = 2 * ScoreUnits
	z, right, results := drawTiny(r, n), make([]float32, n), make([]float32, 2*n)
	for k := range ScoreUnits {
		z[k], right[k] = float32(88+k)*float32(1-k%2*2), float32(1-k%2) // a confident and correct prediction has a subnormal loss
	}
	o.Score(&ScoreArgs{&z[0], &right[0], &results[0], &results[n], n})
	return results
}

// The checksums come from amd64. They hold every path of every architecture to the same bits, whereas a comparison with
// the portable path would miss a CPU that flushes subnormals in scalar code too.
func TestOps_MatchGoldenBitsOnSubnormals(t *testing.T) {
	for name, c := range map[string]struct {
		run  func(*rand.Rand, Ops) []float32
		want uint32
	}{
		"products": {tinyProducts, 0xf3b643c9},
		"sparse":   {tinySparseProduct, 0xbeea87d0},
		"lstm":     {tinyLSTMStep, 0x8e129965},
		"rows":     {tinyRowOperations, 0x27a44c70},
		"batch":    {tinyBatch, 0x10977595},
		"adam":     {tinyAdam, 0x6ec4ceab},
		"means":    {tinyMeans, 0x25b5e80a},
		"scores":   {tinyScores, 0x0a0e2bfb},
	} {
		for path, o := range pathsUnderTest(t) {
			results, subnormals := c.run(rand.New(rand.NewPCG(1, 8)), o), 0
			for k, x := range results {
				if x == 0 {
					results[k] = 0 // the contract does not distinguish −0 from +0
				} else if math.Abs(float64(x)) < 0x1p-126 {
					subnormals++
				}
			}
			if got := crc32.ChecksumIEEE(kernels.AppendFloats(nil, results)); got != c.want || subnormals == 0 {
				t.Errorf("%s, %s: got checksum %#08x and %d subnormal results, want %#08x and at least one", path, name, got, subnormals, c.want)
			}
		}
	}
}

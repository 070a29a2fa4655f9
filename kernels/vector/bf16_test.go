package vector

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"cohort/kernels"
)

func TestBF16_RoundsToNearestEven(t *testing.T) {
	cases := [][2]uint32{
		{0x3f800000, 0x3f800000},
		{0x40490fdb, 0x40490000},
		{0x3f807fff, 0x3f800000}, // just below a tie
		{0x3f808001, 0x3f810000}, // just above a tie
		{0x3f808000, 0x3f800000}, // ties
		{0xbf818000, 0xbf820000},
		{0x3fffffff, 0x40000000}, // a carry into the exponent
		{0x26800000, 0x26800000}, // BF16Least is kept; the smaller magnitudes below are flushed
		{0x267fffff, 0},
		{0xa67fffff, 0},
		{0x00000001, 0},
		{0x80000000, 0},
		{0x7f7fffff, 0x7f800000}, // values that are or become non-finite
		{0xff800000, 0xff800000},
		{0x7f800001, 0xffff0000},
		{0x7fffffff, 0xffff0000},
		{0xffffffff, 0xffff0000},
	}
	for path, o := range pathsUnderTest(t) {
		v := make([]float32, len(cases))
		for k, c := range cases {
			v[k] = math.Float32frombits(c[0])
		}
		o.round(v, v)
		for k, c := range cases {
			if got := math.Float32bits(v[k]); got != c[1] {
				t.Errorf("%s: %08x is rounded to %08x, want %08x", path, c[0], got, c[1])
			}
		}
	}
}

// openBF16 returns a BF16 for the path, and fails the test if NewBF16's self-test rejects the bf16 kernels. On real
// AVX-512 hardware it only logs the rejection, because the CPU may be at fault.
func openBF16(t *testing.T, path Path, o Ops) *BF16 {
	t.Helper()
	b := NewBF16(o)
	if b.pairs == nil && o.pairOps() != nil {
		if path != AVX512 {
			t.Fatalf("%s: products of pairs are not those of FMAs", path)
		}
		t.Logf("this processor's VDPBF16PS does not compute what FMAs do, and is not used")
	}
	return b
}

// A bf16 product equals the FMA chain of the rounded factors, with either implementation, even for tiny factors.
func TestBF16Product_EqualsFMALoopOverRoundedFactors(t *testing.T) {
	r := rand.New(rand.NewPCG(2, 2))
	for path, o := range pathsUnderTest(t) {
		_, panel := o.Tile()
		bf16 := openBF16(t, path, o)
		for rows := 1; rows < 15; rows++ {
			columns, k := panel/2*7, []int{1, 2, 9, 12, 35}[rows%5]
			a, b, packed, c := drawFloats(r, rows*k), drawFloats(r, k*columns), make([]float32, k*columns), make([]float32, rows*columns)
			for n := 0; rows%3 == 0 && n < max(len(a), len(b)); n++ {
				for _, v := range [][]float32{a, b} {
					if n < len(v) {
						v[n] *= []float32{0x1p-49, 0x1p-70}[r.IntN(2)]
					}
				}
			}
			for at := 0; at < columns; at += panel {
				width := min(panel, columns-at)
				bf16.PackPanel(packed[at*k:][:width*k], b[at*k:][:width*k], width)
			}
			bf16.Product(&ProductArgs{
				A: &a[0], ARow: 4 * k, B: &packed[0], BPanel: 4 * k * panel, C: &c[0], CRow: 4 * columns, K: k, Rows: rows, Columns: columns,
			})
			for entry, got := range c {
				row, column, chain := entry/columns, entry%columns, float32(0)
				left := column / panel * panel
				for m := range k {
					chain = kernels.FMA(RoundBF16(a[row*k+m]), RoundBF16(b[left*k+m*min(panel, columns-left)+column-left]), chain)
				}
				if got != chain {
					t.Fatalf("%s: %d rows, chains of %d: entry %d is %g, want %g", path, rows, k, entry, got, chain)
				}
			}
		}
	}
}

func TestBF16OuterProduct_EqualsProductOfRoundedFactors(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates vector instructions for long: make test-all runs it")
	}
	r := rand.New(rand.NewPCG(2, 3))
	for path, o := range pathsUnderTest(t) {
		_, panel := o.Tile()
		narrow, exact := NewOuterSum(o), NewOuterSum(o)
		narrow.BF16 = openBF16(t, path, o)
		for width := 1; width < 26; width += 1 + width/12*5 {
			lengths := []int{1 + r.IntN(12), 1, 2, 9}
			if width == 2 {
				lengths[0] = groupLinks - 1
			}
			links := lengths[0] + 12
			first, a := drawFactor(r, links, width)
			second, more := drawFactor(r, links, 3)
			right, b := drawFactor(r, links, 2*panel)
			got, want := make([]int64, (width+3)*2*panel), make([]int64, (width+3)*2*panel)
			bad := narrow.Add(got, lengths, right, first, second)
			for _, row := range slices.Concat(a, more, b) {
				portable{}.round(row, row)
			}
			if exact.Add(want, lengths, right, first, second); bad >= 0 || !slices.Equal(got, want) {
				t.Fatalf("%s, %d rows, runs of %v: run %d is out of range; got %v, want %v", path, width+3, lengths, bad, got, want)
			}
			b[lengths[0]+2][5] = float32(math.NaN())
			if bad := narrow.Add(got, lengths, right, first, second); bad != 2 {
				t.Fatalf("%s: a NaN in run 2 was found in run %d", path, bad)
			}
		}
	}
}

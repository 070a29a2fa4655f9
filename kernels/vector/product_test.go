package vector

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"unsafe"

	"cohort/kernels"
)

func drawFloats(r *rand.Rand, n int) []float32 {
	v := make([]float32, n)
	for k := range v {
		v[k] = float32(r.NormFloat64())
	}
	return v
}

// For any sizes, each entry of a product equals a plain loop of FMAs, and no memory outside the result is written.
func TestProduct_EqualsPlainFMALoop(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for path, o := range pathsUnderTest(t) {
		_, panel := o.Tile()
		for n := range 56 {
			rows, columns, k := 1+n/2, panel/2*(1+r.IntN(10)), 1+r.IntN(10)
			if n%2 == 0 && rows <= 12 {
				columns = panel / 2 * 7 // 3.5 panels, so that tiles of all three widths are used
			}
			if n == 27 {
				k = 130 // large enough that B is split into cache blocks
			}
			cRow := columns + 3
			a, b, c, begin := drawFloats(r, rows*k), drawFloats(r, k*columns), drawFloats(r, rows*cRow), drawFloats(r, columns+8)
			p := ProductArgs{
				A: &a[0], ARow: 4 * k, B: &b[0], BPanel: 4 * k * panel, C: &c[0], CRow: 4 * cRow, K: k, Rows: rows, Columns: columns,
				At: 16, Add: r.IntN(2), Ahead: AheadOf(a),
			}
			if r.IntN(3) > 0 {
				starts := make([]unsafe.Pointer, rows)
				for row := range starts {
					starts[row] = unsafe.Pointer(&begin[row%4])
				}
				p.Start = &starts[0]
			}
			want := slices.Clone(c)
			for entry := range rows * columns {
				row, column, chain := entry/columns, entry%columns, float32(0)
				if p.Start != nil {
					chain = begin[4+row%4+column]
				}
				left := column / panel * panel
				for m := range k {
					chain = kernels.FMA(a[row*k+m], b[left*k+m*min(panel, columns-left)+column-left], chain)
				}
				if p.Add != 0 {
					chain += c[row*cRow+column]
				}
				want[row*cRow+column] = chain
			}
			if o.Product(&p); !slices.Equal(c, want) {
				t.Fatalf("%s: %d × %d entries, chains of %d: got %v, want %v", path, rows, columns, k, c, want)
			}
		}
	}
}

// drawFactor returns a random factor and its entries.
func drawFactor(r *rand.Rand, rows, width int) (Factor, [][]float32) {
	f, entries := Factor{Width: width}, make([][]float32, rows)
	for k := range entries {
		entries[k] = drawFloats(r, width)
		f.Rows = append(f.Rows, unsafe.Pointer(&entries[k][0]))
	}
	return f, entries
}

// Each run is summed separately, from its last row to its first, even if the runs are packed in several groups.
func TestOuterSum_SumsEachRunSeparately(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 3))
	for path, o := range pathsUnderTest(t) {
		_, panel := o.Tile()
		s := NewOuterSum(o)
		for width := 1; width < 27; width++ {
			lengths, links, columns := []int{1 + r.IntN(10), 1 + r.IntN(10), 1}, 0, panel*(1+r.IntN(2))
			if width == 1 {
				lengths = []int{3, groupLinks + 1, groupLinks / 2, 5, 2}
			}
			for _, n := range lengths {
				links += n
			}
			first, a := drawFactor(r, links, width)
			second, more := drawFactor(r, links, 2)
			right, b := drawFactor(r, links, columns)
			rows := width + 2
			sums := slices.Repeat([]int64{5}, rows*columns+1)
			want := slices.Clone(sums)
			for entry := range rows * columns {
				row, column, end := entry/panel%rows, entry/panel/rows*panel+entry%panel, 0
				for _, n := range lengths {
					end += n
					chain := float32(0)
					for k := end - 1; k >= end-n; k-- {
						chain = kernels.FMA(slices.Concat(a[k], more[k])[row], b[k][column], chain)
					}
					q, _ := kernels.ToFixed(chain)
					want[entry] += q
				}
			}
			if bad := s.Add(sums, lengths, right, first, second); bad >= 0 || !slices.Equal(sums, want) {
				t.Fatalf("%s, %d × %d sums, runs of %v: run %d is out of range; got %v, want %v", path, rows, columns, lengths, bad, sums, want)
			}
		}
	}
}

func TestOuterSum_AddStridedEqualsAdd(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 6))
	for path, o := range pathsUnderTest(t) {
		_, panel := o.Tile()
		s := NewOuterSum(o)
		for _, width := range []int{1, 5, 12, 17} {
			lengths := []int{1 + r.IntN(10), 1 + r.IntN(10), 1}
			if width == 1 {
				lengths[1] = groupLinks
			}
			links, stride := lengths[0]+lengths[1]+1, width+3
			strided, left := Strided{drawFloats(r, links*stride), stride, width}, Factor{Width: width}
			for k := range links {
				left.Rows = append(left.Rows, unsafe.Pointer(&strided.Data[k*stride]))
			}
			right, _ := drawFactor(r, links, 2*panel)
			got, want := make([]int64, width*2*panel+1), make([]int64, width*2*panel+1)
			s.Add(want, lengths, right, left)
			if bad := s.AddStrided(got, lengths, right, strided); bad >= 0 || !slices.Equal(got, want) {
				t.Fatalf("%s, %d rows: run %d is out of range; got %v, want %v", path, width, bad, got, want)
			}
			strided.Data[lengths[0]*stride] = float32(math.NaN())
			if bad := s.AddStrided(got, lengths, right, strided); bad != 1 {
				t.Errorf("%s, %d rows: a NaN in run 1 was found in run %d", path, width, bad)
			}
		}
	}
}

func TestSparseProduct_EqualsDenseFMALoop(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 7))
	keep, order := []uint32{0, 1, 1 << 31, 1<<32 - 1, r.Uint32(), r.Uint32()}, []int32{0, 1, 2, 3, 4, 5}
	set := func(base unsafe.Pointer, words int) RowSet { return RowSet{base, 4 * words, &order[0]} }
	for path, o := range pathsUnderTest(t) {
		for groups := 3; groups <= 4; groups++ {
			columns := groups * GroupUnits
			a, b, start := drawFloats(r, len(keep)*GroupUnits), drawFloats(r, GroupUnits*columns), drawFloats(r, columns)
			got, want := make([]float32, len(keep)*columns+1), make([]float32, len(keep)*columns+1)
			for entry := range len(keep) * columns {
				row, column := entry/columns, entry%columns
				want[entry] = start[column]
				for k := range GroupUnits {
					want[entry] = kernels.FMA(a[row*GroupUnits+k]*1.3*float32(keep[row]>>k&1), b[k*columns+column], want[entry])
				}
			}
			o.SparseProduct(&SparseProductArgs{
				Rows: len(keep), Groups: groups, C: set(unsafe.Pointer(&got[0]), columns), A: set(unsafe.Pointer(&a[0]), GroupUnits),
				Keep: set(unsafe.Pointer(&keep[0]), 1), B: &b[0], Start: &start[0], Gain: 1.3,
			})
			if !slices.Equal(got, want) {
				t.Errorf("%s, %d columns: got %v, want %v", path, columns, got, want)
			}
		}
	}
}

func TestOuterSum_ReportsOutOfRangeRun(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 4))
	for path, o := range pathsUnderTest(t) {
		_, panel := o.Tile()
		s := NewOuterSum(o)
		for n, beyond := range []float32{1 << 16, -1 << 18, float32(math.NaN()), 1 << 15, float32(math.Inf(1)), -1 << 15} {
			left, a := drawFactor(r, 3, 14)
			right, b := drawFactor(r, 3, 2*panel)
			run := n % 3
			clear(b[run])
			a[run][r.IntN(14)], b[run][r.IntN(2*panel)] = beyond, 1
			if got := s.Add(make([]int64, 14*2*panel), []int{1, 1, 1}, right, left); got != run {
				t.Errorf("%s: %g in run %d was found in run %d", path, beyond, run, got)
			}
		}
	}
}

func TestTransposeAndAddSums_MatchPortablePath(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 5))
	for path, o := range pathsUnderTest(t) {
		for n := range 200 {
			rows, columns := 1+n%10, 1+n/10
			src, got := drawFloats(r, rows*(columns+1)), drawFloats(r, columns*(rows+2))
			want := slices.Clone(got)
			portable{}.Transpose(want, rows+2, src, columns+1, rows, columns)
			if o.Transpose(got, rows+2, src, columns+1, rows, columns); !slices.Equal(got, want) {
				t.Fatalf("%s: the transpose of %d × %d is %v, want %v", path, rows, columns, got, want)
			}
			terms, sums := make([]int64, n), make([]int64, n+1)
			for k := range terms {
				terms[k] = r.Int64()
				sums[k] = -terms[k]
			}
			if o.AddSums(sums, terms); slices.Max(sums) != 0 || slices.Min(sums) != 0 {
				t.Fatalf("%s: %d numbers and their negatives are %v", path, n, sums)
			}
		}
	}
}

package vector

import (
	"math"
	"slices"
	"unsafe"

	"cohort/kernels"
)

// BF16Least is the least magnitude that RoundBF16 keeps. No product of two such numbers, and no sum of such products, is
// subnormal: so VDPBF16PS, which flushes subnormals, computes what two FMAs do.
const BF16Least = 0x1p-50

// RoundBF16 returns the nearest number with 8 significant bits, ties to even, and +0 for a magnitude below BF16Least.
func RoundBF16(x float32) float32 {
	bits := math.Float32bits(flushTiny(x, BF16Least))
	if x != x {
		return math.Float32frombits(0xffff0000)
	}
	return math.Float32frombits((bits + 0x7fff + bits>>16&1) & 0xffff0000)
}

// roundArgs: dst = RoundBF16(src), for n groups of 8 floats.
type roundArgs struct {
	dst, src *float32
	n        int
}

func (portable) round(dst, src []float32) {
	for k, x := range src {
		dst[k] = RoundBF16(x)
	}
}

// BF16 computes products whose factors are rounded by RoundBF16, in chains from +0. It uses an instruction for such
// products if the processor has a fast one, and else FMAs; the bits are the same. It is for one goroutine at a time.
type BF16 struct {
	ops     Ops
	pairs   pairOps // nil if FMAs compute
	rounded []float32
	pairing pairArgs

	// Of sums of outer products: the factors and runs, made even with rows of zeros, and the runs' numbers of pairs.
	factors       []Factor
	zeros         []float32
	lengths, half []int
}

// NewBF16 returns a BF16 that computes with o.
func NewBF16(o Ops) *BF16 {
	b := &BF16{ops: o}
	if pairs := o.pairOps(); pairs != nil {
		// The hash of a job must not depend on whether a processor does as its manual says.
		if fast := (&BF16{ops: o, pairs: pairs}); slices.Equal(fast.sampleProduct(), b.sampleProduct()) {
			return fast
		}
	}
	return b
}

// sampleProduct returns a product of numbers of both signs and many magnitudes, whose bits show the order and the roundings of
// its chains.
func (b *BF16) sampleProduct() []float32 {
	const rows, k = 4, 16
	_, columns := b.ops.Tile()
	numbers, c := make([]float32, k*(rows+columns)), make([]float32, rows*columns)
	for n := range numbers {
		word := kernels.Philox([2]uint32{}, [4]uint32{uint32(n)})
		numbers[n] = math.Float32frombits(word[0]&0x807fffff | (115+word[1]%16)<<23)
	}
	panel := make([]float32, k*columns)
	b.PackPanel(panel, numbers[rows*k:], columns)
	b.Product(&ProductArgs{A: &numbers[0], ARow: 4 * k, B: &panel[0], C: &c[0], CRow: 4 * columns, K: k, Rows: rows, Columns: columns})
	return c
}

// PanelRows returns how many rows of a panel PackPanel makes of k rows.
func (b *BF16) PanelRows(k int) int {
	if b.pairs == nil {
		return k
	}
	return (k + 1) / 2
}

// PackPanel sets dst to src, a panel of a right factor with so many columns, as Product reads it. dst is as long as src.
func (b *BF16) PackPanel(dst, src []float32, columns int) {
	if b.pairs == nil {
		b.ops.round(dst, src)
		return
	}
	rows := b.PanelRows(len(src) / columns)
	b.rounded = Resize(b.rounded, 2*rows*columns+packSlack)
	b.ops.round(b.rounded, src)
	clear(b.rounded[len(src):])
	b.pairRows(b.rounded, b.rounded, rows, columns)
	copy(dst, b.rounded[:rows*columns])
}

// pairRows sets n rows of dst, which may be src, to the pairs of twice as many rows of src. It reads and writes whole registers.
func (b *BF16) pairRows(dst, src []float32, n, columns int) {
	for at := 0; at < columns; at += 16 {
		b.pairing = pairArgs{&dst[at], &src[at], 4 * columns, n, &acrossRows}
		b.pairs.pairUp(&b.pairing)
	}
}

// Product is Ops.Product, without Start, for a right factor whose panels PackPanel has made.
func (b *BF16) Product(p *ProductArgs) {
	width := (p.K + 31) &^ 31
	b.rounded = Resize(b.rounded, p.Rows*width)
	for r := range p.Rows {
		row := b.rounded[r*width:][:width]
		b.ops.round(row, unsafe.Slice(OffsetPointer(p.A, r*p.ARow), p.K))
		clear(row[p.K:])
	}
	if p.A, p.ARow = &b.rounded[0], 4*width; b.pairs == nil {
		b.ops.Product(p)
		return
	}
	b.pairing = pairArgs{p.A, p.A, 64, len(b.rounded) / 32, &alongRow}
	b.pairs.pairUp(&b.pairing)
	p.ARow, p.K = p.ARow/2, b.PanelRows(p.K)
	b.pairs.pairProduct(p)
}

// evenRuns returns the arguments of OuterSum.Add with a row of zeros behind each run of odd length, if links go in pairs.
func (b *BF16) evenRuns(lengths []int, right Factor, left []Factor) ([]int, Factor, []Factor) {
	if b.pairs == nil {
		return lengths, right, left
	}
	b.factors = slices.Grow(b.factors[:0], 1+len(left))[:1+len(left)]
	for k := range b.factors {
		f, rows := right, b.factors[k].Rows[:0]
		if k > 0 {
			f = left[k-1]
		}
		if len(b.zeros) < f.Width {
			b.zeros = make([]float32, f.Width)
		}
		for _, n := range lengths {
			if rows, f.Rows = append(rows, f.Rows[:n]...), f.Rows[n:]; n%2 == 1 {
				rows = append(rows, unsafe.Pointer(&b.zeros[0]))
			}
		}
		b.factors[k] = Factor{rows, f.Width}
	}
	b.lengths = b.lengths[:0]
	for _, n := range lengths {
		b.lengths = append(b.lengths, n+n%2)
	}
	return b.lengths, b.factors[0], b.factors[1:]
}

// narrowLinks rounds so many tiles or panels of a packed factor, each of so many links and columns and followed by slack floats,
// and pairs their links where that is how they are multiplied. It returns how many links each has then.
func (b *BF16) narrowLinks(packed []float32, count, links, columns, slack int) int {
	packed = packed[:count*(links*columns+slack)]
	if b.ops.round(packed, packed); b.pairs == nil {
		return links
	}
	for k := range count {
		b.pairRows(packed[k*(links/2*columns+slack):], packed[k*(links*columns+slack):], links/2, columns)
	}
	return links / 2
}

// narrowLengths returns the lengths of runs after narrowLinks.
func (b *BF16) narrowLengths(lengths []int) []int {
	if b.pairs == nil {
		return lengths
	}
	b.half = b.half[:0]
	for _, n := range lengths {
		b.half = append(b.half, n/2)
	}
	return b.half
}

// outer is Ops.outer for factors that narrowLinks has made.
func (b *BF16) outer(p *outerArgs) bool {
	if b.pairs == nil {
		return b.ops.outer(p)
	}
	return b.pairs.pairOuter(p)
}

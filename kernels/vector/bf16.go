package vector

import (
	"math"
	"slices"
	"unsafe"

	"cohort/kernels"
)

// BF16Least is the smallest magnitude that RoundBF16 does not flush to zero. Products of such numbers, and sums of
// those products, are never subnormal. VDPBF16PS, which flushes subnormals, therefore gives the same result as two
// FMAs.
const BF16Least = 0x1p-50

// RoundBF16 rounds x to bf16 precision (8 significant bits), with ties to even. It returns +0 if the magnitude is below
// BF16Least.
func RoundBF16(x float32) float32 {
	bits := math.Float32bits(flushTiny(x, BF16Least))
	if x != x {
		return math.Float32frombits(0xffff0000)
	}
	return math.Float32frombits((bits + 0x7fff + bits>>16&1) & 0xffff0000)
}

// roundArgs are the arguments of the kernel that sets dst = RoundBF16(src) for n registers of floats.
type roundArgs struct {
	dst, src *float32
	n        int
}

func (portable) round(dst, src []float32) {
	for k, x := range src {
		dst[k] = RoundBF16(x)
	}
}

// BF16 computes matrix products whose operands are rounded by RoundBF16. Each sum starts at +0. It uses the instruction
// VDPBF16PS if the CPU has a fast implementation, and FMAs otherwise; the results are bit-identical. It is not safe for
// concurrent use.
type BF16 struct {
	ops     Ops
	pairs   pairOps // nil if FMAs are used
	rounded []float32
	pairing pairArgs

	// Buffers for outer products. The fields factors and lengths hold the results of evenRuns, and half holds the
	// result of narrowLengths.
	factors       []Factor
	zeros         []float32
	lengths, half []int
}

// NewBF16 returns a BF16 that computes with o.
func NewBF16(o Ops) *BF16 {
	b := &BF16{ops: o}
	if pairs := o.pairOps(); pairs != nil {
		// Test the instruction first: a job's hash must not depend on the CPU behaving as documented.
		if fast := (&BF16{ops: o, pairs: pairs}); slices.Equal(fast.sampleProduct(), b.sampleProduct()) {
			return fast
		}
	}
	return b
}

// sampleProduct multiplies numbers of both signs and many magnitudes. The bits of the result reveal any difference in
// summation order or rounding.
func (b *BF16) sampleProduct() []float32 {
	const rows, k = 4, 16
	_, columns := b.ops.Tile()
	numbers := make([]float32, k*(rows+columns))
	c := make([]float32, rows*columns)
	for n := range numbers {
		word := kernels.Philox([2]uint32{}, [4]uint32{uint32(n)})
		numbers[n] = math.Float32frombits(word[0]&0x807fffff | (115+word[1]%16)<<23)
	}
	panel := make([]float32, k*columns)
	b.PackPanel(panel, numbers[rows*k:], columns)
	b.Product(&ProductArgs{A: &numbers[0], ARow: 4 * k, B: &panel[0], C: &c[0], CRow: 4 * columns, K: k, Rows: rows, Columns: columns})
	return c
}

// PanelRows returns the number of rows that PackPanel produces from k rows.
func (b *BF16) PanelRows(k int) int {
	if b.pairs == nil {
		return k
	}
	return (k + 1) / 2
}

// PackPanel converts src, a panel of a right factor with the given number of columns, to the format that Product reads.
// dst must be as long as src.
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

// pairRows packs 2n rows of src into n rows of pairs in dst, which may alias src. It reads and writes whole registers.
func (b *BF16) pairRows(dst, src []float32, n, columns int) {
	for at := 0; at < columns; at += 16 {
		b.pairing = pairArgs{&dst[at], &src[at], 4 * columns, n, &acrossRows}
		b.pairs.pairUp(&b.pairing)
	}
}

// Product is like Ops.Product, without Start, for a right factor that was packed by PackPanel.
func (b *BF16) Product(p *ProductArgs) {
	width := (p.K + 31) &^ 31
	b.rounded = Resize(b.rounded, p.Rows*width)
	for r := range p.Rows {
		row := b.rounded[r*width:][:width]
		b.ops.round(row, unsafe.Slice(OffsetPointer(p.A, r*p.ARow), p.K))
		clear(row[p.K:])
	}
	p.A = &b.rounded[0]
	p.ARow = 4 * width
	if b.pairs == nil {
		b.ops.Product(p)
		return
	}
	b.pairing = pairArgs{p.A, p.A, 64, len(b.rounded) / 32, &alongRow}
	b.pairs.pairUp(&b.pairing)
	p.ARow = p.ARow / 2
	p.K = b.PanelRows(p.K)
	b.pairs.pairProduct(p)
}

// evenRuns returns the arguments of OuterSum.Add with a row of zeros appended to each run of odd length. If b uses
// FMAs, it returns them unchanged.
func (b *BF16) evenRuns(lengths []int, right Factor, left []Factor) ([]int, Factor, []Factor) {
	if b.pairs == nil {
		return lengths, right, left
	}
	b.factors = slices.Grow(b.factors[:0], 1+len(left))[:1+len(left)]
	for k := range b.factors {
		f := right
		rows := b.factors[k].Rows[:0]
		if k > 0 {
			f = left[k-1]
		}
		if len(b.zeros) < f.Width {
			b.zeros = make([]float32, f.Width)
		}
		for _, n := range lengths {
			rows = append(rows, f.Rows[:n]...)
			f.Rows = f.Rows[n:]
			if n%2 == 1 {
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

// narrowLinks rounds a packed operand to bf16 in place. The operand consists of count blocks, each a matrix of
// [links][columns] followed by slack floats of padding. If b uses VDPBF16PS, narrowLinks also packs every two rows into
// one. It returns the new number of rows per block.
func (b *BF16) narrowLinks(packed []float32, count, links, columns, slack int) int {
	packed = packed[:count*(links*columns+slack)]
	b.ops.round(packed, packed)
	if b.pairs == nil {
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

// outer is like Ops.outer for factors that were prepared by narrowLinks.
func (b *BF16) outer(p *outerArgs) bool {
	if b.pairs == nil {
		return b.ops.outer(p)
	}
	return b.pairs.pairOuter(p)
}

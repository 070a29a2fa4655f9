package cpu

import (
	"iter"
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// product describes the matrix product C = start + A·B, where C is rows × np. Each entry is accumulated by FMAs in
// ascending order of k. B is packed by packForward. Row strides are in floats.
type product struct {
	rows, k int // A is rows × k
	a       []float32
	aRow    int              // distance between rows of a
	b       []float32        // [panels][k][columns]
	start   []unsafe.Pointer // initial values of each row of C, [np]
	c       []float32
	cRow    int // distance between rows of c
	// rounded, if not nil, is the bf16 copy of b to use instead. The product is then summed from +0, and added to start
	// afterwards.
	rounded *packed
}

// product computes p, prefetching t.products.Ahead as it goes.
func (t *thread) product(p product) {
	if p.rows == 0 {
		return
	}
	d := &t.e.d
	if p.rounded != nil {
		for r, start := range p.start[:p.rows] {
			copy(p.c[r*p.cRow:], unsafe.Slice((*float32)(start), d.np))
		}
	}
	for at, columns := range t.strips(d.np, p.k) {
		t.products = vector.ProductArgs{
			A: &p.a[0], ARow: 4 * p.aRow, B: &p.b[at*p.k], BPanel: 4 * p.k * d.columns, C: &p.c[at], CRow: 4 * p.cRow,
			K: p.k, Rows: p.rows, Columns: columns, Start: &p.start[0], At: 4 * at, Ahead: t.products.Ahead,
		}
		if p.rounded == nil {
			t.e.ops.Product(&t.products)
			continue
		}
		t.products.B = &p.rounded.forward[at*p.k]
		t.products.Start = nil
		t.products.Add = 1
		t.bf16.Product(&t.products)
	}
}

// stripBytes is the approximate size of a strip of weights. A small L2 cache holds two strips.
const stripBytes = 200 << 10

// strips divides the columns of a packed matrix with the given number of rows, and yields each strip's first column and width. Every
// other call yields them in reverse. If the matrix exceeds the L2 cache, a tick thus begins with the weights that are still cached.
func (t *thread) strips(columns, rows int) iter.Seq2[int, int] {
	return func(yield func(at, width int) bool) {
		widestTile := 2 * t.e.d.columns
		width := max(stripBytes/(4*rows*widestTile), 1) * widestTile
		count := (columns + width - 1) / width
		t.isReversed = !t.isReversed
		for k := range count {
			at := k * width
			if t.isReversed {
				at = (count - 1 - k) * width
			}
			if !yield(at, min(width, columns-at)) {
				return
			}
		}
	}
}

// interleave copies np gate gradients to row n of t.z, ordered by unit and then by gate, as gatedProduct reads them.
func (t *thread) interleave(n int, gates []float32) {
	d := &t.e.d
	t.e.ops.Transpose(t.z[n*d.gq:], kernels.Gates, gates, d.hp, kernels.Gates, d.hp)
}

// gatedProduct multiplies the gate gradients in t.z (see interleave) by weights that packBackward has packed, and
// writes the result to c. Each entry is summed as (P0 + P1) + …, where the partial sum Pj starts at +0 and covers units
// 32j to 32j+31, gate by gate within each unit. It prefetches t.products.Ahead as it goes.
func (t *thread) gatedProduct(rows, columns int, b packed, c []float32, cRow int) {
	if rows == 0 {
		return
	}
	d := &t.e.d
	for at, width := range t.strips(columns, d.Width()) {
		whole := width / d.columns * d.columns
		if whole > 0 {
			t.gatedStrip(rows, at, whole, b, c, cRow)
		}
		if whole < width {
			t.gatedStrip(rows, at+whole, width-whole, b, c, cRow)
		}
	}
}

// gatedStrip implements gatedProduct for some columns, starting at column at. They are whole panels, or a single half panel.
func (t *thread) gatedStrip(rows, at, columns int, b packed, c []float32, cRow int) {
	const block = kernels.Gates * blockUnits
	d := &t.e.d
	gates := d.Width()
	width := min(d.columns, columns)
	p := &t.products
	for k := 0; k < gates; k += block {
		// Setting the fields in place is faster than a composite literal, which is built elsewhere and then copied.
		p.A, p.ARow = &t.z[k], 4*d.gq
		p.B, p.BPanel = &b.backward[at*gates+k*width], 4*gates*d.columns
		p.C, p.CRow = &c[at], 4*cRow
		p.Start, p.At = nil, 0
		p.Rows, p.Columns = rows, columns
		p.K = min(block, gates-k)
		p.Add = k
		if b.rounded == nil {
			t.e.ops.Product(p)
			continue
		}
		p.B = &b.rounded.backward[at*gates+t.bf16.PanelRows(k)*width]
		t.bf16.Product(p)
	}
}

// factors holds the left and right vectors of outer products. They are grouped into runs, each of which is summed in
// float32. See vector.OuterSum.
type factors struct {
	left, right []unsafe.Pointer
	lengths     []int
}

func (f *factors) reset() {
	f.left = f.left[:0]
	f.right = f.right[:0]
	f.lengths = f.lengths[:0]
}

func (f *factors) addLink(left, right unsafe.Pointer) {
	f.left, f.right = append(f.left, left), append(f.right, right)
}

// addOuterProducts adds the outer products in t.factors to sums, which is [panels][rows][columns of a panel]. It
// returns the index of the first run whose sum is out of range, or -1.
func (t *thread) addOuterProducts(sums []int64, rows, columns int) int {
	f := &t.factors
	return t.outer.Add(sums, f.lengths, vector.Factor{Rows: f.right, Width: columns}, vector.Factor{Rows: f.left, Width: rows})
}

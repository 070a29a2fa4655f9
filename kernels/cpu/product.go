package cpu

import (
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
	d := t.e.d
	t.products = vector.ProductArgs{
		A: &p.a[0], ARow: 4 * p.aRow, B: &p.b[0], BPanel: 4 * p.k * d.columns, C: &p.c[0], CRow: 4 * p.cRow,
		K: p.k, Rows: p.rows, Columns: d.np, Start: &p.start[0], Ahead: t.products.Ahead,
	}
	if p.rounded == nil {
		t.e.ops.Product(&t.products)
		return
	}
	for r, start := range p.start[:p.rows] {
		copy(p.c[r*p.cRow:], unsafe.Slice((*float32)(start), d.np))
	}
	t.products.B = &p.rounded.forward[0]
	t.products.Start = nil
	t.products.Add = 1
	t.bf16.Product(&t.products)
}

// interleave copies np gate gradients to row n of t.z, ordered by unit and then by gate, as gatedProduct reads them.
func (t *thread) interleave(n int, gates []float32) {
	d := t.e.d
	t.e.ops.Transpose(t.z[n*d.gq:], kernels.Gates, gates, d.hp, kernels.Gates, d.hp)
}

// gatedProduct multiplies the gate gradients in t.z (see interleave) by weights that packBackward has packed, and
// writes the result to c. Each entry is summed as (P0 + P1) + …, where the partial sum Pj starts at +0 and covers units
// 32j to 32j+31, gate by gate within each unit. It prefetches t.products.Ahead as it goes.
func (t *thread) gatedProduct(rows, columns int, b packed, c []float32, cRow int) {
	const block = kernels.Gates * blockUnits
	d := &t.e.d
	whole := columns / d.columns * d.columns
	for k := 0; k < d.Width() && rows > 0; k += block {
		for _, part := range [...]struct{ at, columns int }{{0, whole}, {whole, columns - whole}} {
			if part.columns == 0 {
				continue
			}
			panel := part.at * d.Width()
			width := min(d.columns, part.columns)
			t.products = vector.ProductArgs{
				A: &t.z[k], ARow: 4 * d.gq, B: &b.backward[panel+k*width], BPanel: 4 * d.Width() * d.columns,
				C: &c[part.at], CRow: 4 * cRow, K: min(block, d.Width()-k), Rows: rows, Columns: part.columns, Add: k, Ahead: t.products.Ahead,
			}
			if b.rounded == nil {
				t.e.ops.Product(&t.products)
				continue
			}
			t.products.B = &b.rounded.backward[panel+t.bf16.PanelRows(k)*width]
			t.bf16.Product(&t.products)
		}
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

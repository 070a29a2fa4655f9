package rekt

import (
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// tiles are the primitives of an engine, and the columns of a panel of packed weights.
type tiles struct {
	ops     vector.Ops
	columns int
}

func newTiles(ops vector.Ops) tiles {
	_, columns := ops.Tile()
	return tiles{ops, columns}
}

// matrix is the right factor of a product, k × n, in panels of the width of a tile: [n/columns][k]
// [columns].
type matrix struct {
	k, n int
	data []float32
}

func newMatrix(k, n int) matrix { return matrix{k, n, vector.Allocate[float32](k * n)} }

// pack copies m, [k][n], into the panels.
func (p matrix) pack(s tiles, m []float32) {
	for row := range p.k {
		for at := 0; at < p.n; at += s.columns {
			copy(p.data[(at*p.k + row*s.columns):][:s.columns], m[row*p.n+at:])
		}
	}
}

// packTransposed copies the transpose of m, [n][k], into the panels.
func (p matrix) packTransposed(s tiles, m []float32) {
	for at := 0; at < p.n; at += s.columns {
		s.ops.Transpose(p.data[at*p.k:], s.columns, m[at*p.k:], p.k, s.columns, p.k)
	}
}

// multiply sets the first n rows of c to start + a·b. Each entry is a chain from the entry of its
// row of start, or from +0 if start is nil.
func (t *thread) multiply(n int, a rows, b matrix, start []unsafe.Pointer, c rows) {
	if n == 0 {
		return
	}
	t.watch.flop += 2 * n * b.k * b.n
	t.product = vector.ProductArgs{
		A: &a.data[0], ARow: 4 * a.width, B: &b.data[0], BPanel: 4 * b.k * t.e.tiles.columns, C: &c.data[0], CRow: 4 * c.width,
		K: b.k, Rows: n, Columns: b.n, Start: unsafe.SliceData(start),
	}
	t.e.tiles.ops.Product(&t.product)
}

// chainRuns says which rows of the factors of outer products belong to which sequence.
type chainRuns struct {
	lengths   []int
	sequences []int32 // index in wave.seqs
}

func (c *chainRuns) reset() { c.lengths, c.sequences = c.lengths[:0], c.sequences[:0] }

// add says that the next n rows, if any, are those of a sequence.
func (c *chainRuns) add(sequence, n int) {
	if n > 0 {
		c.lengths, c.sequences = append(c.lengths, n), append(c.sequences, int32(sequence))
	}
}

// addOuter adds the gradient of a matrix to its sums, which lie in panels: a chain for each of t.runs, see vector.OuterSum.
func (t *thread) addOuter(tensor string, sums []int64, right vector.Factor, left ...vector.Factor) error {
	t.watch.flop += 2 * len(right.Rows) * len(sums)
	if run := t.outer.Add(sums, t.runs.lengths, right, left...); run >= 0 {
		return t.fault(tensor, t.runs.sequences[run], -1)
	}
	return nil
}

// addUp converts all of v, which is in range, to fixed point and adds it to the one entry of sum.
func (t *thread) addUp(sum []int64, v []float32) {
	for k, x := range v {
		if vector.FloatSums {
			vector.AddGradients(t.e.tiles.ops, sum, v[k:])
			continue
		}
		q, _ := kernels.ToFixed(x)
		sum[0] += q
	}
}

package rekt

import (
	"slices"
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// tiles holds an engine's vector primitives and the width of a panel of packed weights.
type tiles struct {
	ops     vector.Ops
	columns int
}

func newTiles(ops vector.Ops) tiles {
	_, columns := ops.Tile()
	return tiles{ops, columns}
}

// matrix is the k × n right operand of a product. It is stored as panels of tiles.columns columns each:
// [n/columns][k][columns].
type matrix struct {
	k, n  int
	depth int // number of rows stored per panel; exceeds k in a view from the rows method
	data  []float32
}

func newMatrix(k, n int) matrix { return matrix{k, n, k, vector.Allocate[float32](k * n)} }

// rows returns a view of count rows, starting at first, for use in multiply.
func (p matrix) rows(s tiles, first, count int) matrix {
	return matrix{count, p.n, p.depth, p.data[first*s.columns:]}
}

// columns returns a view of count columns, starting at first. They must be whole panels.
func (p matrix) columns(first, count int) matrix {
	return matrix{p.k, count, p.depth, p.data[first*p.depth:]}
}

// pack copies m, [k][n], into the panels.
func (p matrix) pack(s tiles, m []float32) {
	type line = [16]float32 // an array is copied inline, without a call
	for at := 0; at < p.n; at += len(line{}) {
		column := at & (s.columns - 1)
		to := p.data[(at-column)*p.k+column:]
		from := m[at:]
		for row := range p.k {
			entries := line(from[row*p.n:])
			*(*line)(to[row*s.columns:]) = entries
		}
	}
}

// packTransposed copies the transpose of m, [n][k], into the panels.
func (p matrix) packTransposed(s tiles, m []float32) {
	for at := 0; at < p.n; at += s.columns {
		s.ops.Transpose(p.data[at*p.k:], s.columns, m[at*p.k:], p.k, s.columns, p.k)
	}
}

// multiply sets the first n rows of c to start + a·b. The sums of row i begin with the values at start[i], or with +0
// if start is nil.
func (t *thread) multiply(n int, a rows, b matrix, start []unsafe.Pointer, c rows) {
	if n == 0 {
		return
	}
	t.watch.flop += 2 * n * b.k * b.n
	p := &t.product // set field by field: copying the whole struct costs as much as multiplying a few rows
	p.A = &a.data[0]
	p.B = &b.data[0]
	p.C = &c.data[0]
	p.Start = unsafe.SliceData(start)
	p.ARow = 4 * a.width
	p.BPanel = 4 * b.depth * t.e.tiles.columns
	p.CRow = 4 * c.width
	p.At = 0
	p.K = b.k
	p.Rows = n
	p.Columns = b.n
	t.e.tiles.ops.Product(p)
}

// multiplySparse sets the first n rows of c to start + (a·gain)·b, skipping the units whose bit in keep is clear. It is
// only for models with vector.GroupUnits hidden units, whose matrices fit in the L1 cache. b is row-major, not packed
// into panels.
func (t *thread) multiplySparse(n int, a, keep vector.RowSet, gain float32, b, start []float32, c rows) {
	const units = vector.GroupUnits
	t.watch.flop += 2 * n * len(b)
	t.sparse = vector.SparseProductArgs{
		Rows: n, Groups: len(b) / (units * units), C: c.by(t.order), A: a, Keep: keep, B: &b[0], Start: &start[:len(b)/units][0], Gain: gain,
	}
	t.e.tiles.ops.SparseProduct(&t.sparse)
}

// chainRuns divides the rows of an outer product's factors into runs, one per sequence.
type chainRuns struct {
	lengths   []int
	sequences []uint32 // the Sequence.ID of each run
}

// split computes the runs. The last argument has one answer or head index per row, in ascending order. A row belongs to
// sequence k if its index is in [first[k], first[k+1]).
func (c *chainRuns) split(seqs []kernels.Sequence, first []int, numbers []int32) {
	c.lengths = c.lengths[:0]
	c.sequences = c.sequences[:0]
	for k := range seqs {
		if n, _ := slices.BinarySearch(numbers, int32(first[k+1])); n > 0 {
			c.lengths = append(c.lengths, n)
			c.sequences = append(c.sequences, seqs[k].ID)
			numbers = numbers[n:]
		}
	}
}

// addOuter adds the gradient of a weight matrix, a sum of outer products of left and right, to sums. The sums are laid
// out in panels, and the runs come from t.runs (see vector.OuterSum). Only the leading columns of left are used, one
// per row of the matrix.
func (t *thread) addOuter(tensor string, sums []int64, left rows, right vector.Factor) error {
	t.watch.flop += 2 * len(right.Rows) * len(sums)
	factor := vector.Strided{Data: left.data, Stride: left.width, Width: len(sums) / right.Width}
	if run := t.outer.AddStrided(sums, t.runs.lengths, right, factor); run >= 0 {
		return &kernels.NonFiniteError{Tensor: tensor, Sequence: t.runs.sequences[run], Step: -1}
	}
	return nil
}

// fixedSum returns the sum of v in fixed point. ok is false if an entry is out of range.
func (t *thread) fixedSum(v []float32) (sum int64, ok bool) {
	t.fixed = resize(t.fixed, len(v))
	clear(t.fixed)
	ok = t.e.tiles.ops.Fixed(t.fixed, v)
	for _, q := range t.fixed {
		sum += q
	}
	return sum, ok
}

// addUp converts the entries of v, which must be in range, to fixed point and adds them to sum[0].
func (t *thread) addUp(sum []int64, v []float32) {
	if !vector.FloatSums {
		q, _ := t.fixedSum(v)
		sum[0] += q
		return
	}
	for k := range v {
		vector.AddGradients(t.e.tiles.ops, sum, v[k:])
	}
}

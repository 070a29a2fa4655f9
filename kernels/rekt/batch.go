package rekt

import (
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// rows are vectors of equal length that lie one after another.
type rows struct {
	width int
	data  []float32
}

func (r rows) at(k int) []float32 { return r.data[k*r.width:][:r.width] }

// from returns the rows from k on.
func (r rows) from(k int) rows { return rows{r.width, r.data[k*r.width:]} }

// by returns the rows with these numbers.
func (r rows) by(index []int32) vector.RowSet {
	return vector.RowSet{Base: unsafe.Pointer(&r.data[0]), Stride: 4 * r.width, Index: &index[0]}
}

// address returns where an entry of row k lies, which may be -1.
func (r rows) address(k, entry int) unsafe.Pointer {
	return unsafe.Add(unsafe.Pointer(unsafe.SliceData(r.data)), 4*(k*r.width+entry))
}

// pointers returns where each row begins.
func (r rows) pointers() []unsafe.Pointer {
	all := make([]unsafe.Pointer, len(r.data)/r.width)
	for k := range all {
		all[k] = unsafe.Pointer(&r.data[k*r.width])
	}
	return all
}

// grow makes room for n rows, and returns whether there was less: then the content is lost. Before the first row there is
// one of zeros, number -1.
func (r *rows) grow(n int) bool {
	need := max(n, 1) * r.width
	if need <= len(r.data) {
		return false
	}
	r.data = vector.Allocate[float32](r.width + need)[r.width:]
	return true
}

// sumsOf returns the rows with these numbers of a tensor's sums.
func sumsOf(sums []int64, width int, index []int32) vector.RowSet {
	return vector.RowSet{Base: unsafe.Pointer(&sums[0]), Stride: 8 * width, Index: &index[0]}
}

// none is a row of zeros, again and again.
func (t *thread) none() vector.RowSet {
	return vector.RowSet{Base: unsafe.Pointer(&t.zeros[0]), Index: &t.order[0]}
}

// sumRows sets n rows to (a + b) + c.
func (t *thread) sumRows(n int, to, a, b, c vector.RowSet) {
	t.rowSums = vector.SumRowsArgs{Rows: n, Groups: t.x.width / vector.GroupUnits, Dst: to, A: a, B: b, C: c}
	t.e.tiles.ops.SumRows(&t.rowSums)
}

// dropOut sets n rows to src after the dropout of a place at the answers.
func (t *thread) dropOut(n int, to, src vector.RowSet, answers []int32, place int) {
	t.rowDrops = vector.DropRowsArgs{Rows: n, Groups: t.x.width / vector.GroupUnits, Dst: to, Src: src, Keep: t.keepBits(answers, place), Gain: t.gain}
	t.e.tiles.ops.DropRows(&t.rowDrops)
}

// addDropped adds to n rows what dropOut would set them to.
func (t *thread) addDropped(n int, to, src vector.RowSet, answers []int32, place int) {
	t.rowDrops = vector.DropRowsArgs{Rows: n, Groups: t.x.width / vector.GroupUnits, Dst: to, Src: src, Keep: t.keepBits(answers, place), Gain: t.gain}
	t.e.tiles.ops.AddRows(&t.rowDrops)
}

// dotRows sets n entries of to to the dot products of rows of a and b.
func (t *thread) dotRows(n int, a, b vector.RowSet, to []float32) {
	t.rowDots = vector.DotRowsArgs{Rows: n, Groups: t.x.width / vector.GroupUnits, A: a, B: b, Dst: &to[0]}
	t.e.tiles.ops.DotRows(&t.rowDots)
}

// relu sets the entries of a that are 0 or below to +0. It overwrites one bit of active for each entry.
func (t *thread) relu(a []float32, active []byte) {
	active = active[:len(a)/8]
	for k := range active {
		active[k] = 0xff
	}
	t.positive = vector.PositiveArgs{Keep: &active[0], Src: &a[0], N: len(a)}
	t.e.tiles.ops.Positive(&t.positive)
	t.scales = vector.ScaleArgs{Dst: &a[0], Src: &a[0], N: len(a), Keep: &active[0], Factor: 1, Gain: 1}
	t.e.tiles.ops.Scale(&t.scales)
}

// keepBits returns the dropout bits of a place at the answers.
func (t *thread) keepBits(answers []int32, place int) vector.RowSet {
	h := t.x.width
	return vector.RowSet{Base: unsafe.Pointer(&t.keep[place*h/8]), Stride: places * h / 8, Index: &answers[0]}
}

// fixRows adds n rows in fixed point to rows of up to three tensors' sums. It returns the number of a row that is out of
// range, or -1.
func (t *thread) fixRows(n int, src vector.RowSet, to ...vector.RowSet) int {
	groups := t.x.width / vector.GroupUnits
	t.rowFixes = vector.FixRowsArgs{Rows: n, Groups: groups, Src: src}
	copy(t.rowFixes.To[:], to)
	if t.e.tiles.ops.FixRows(&t.rowFixes) {
		return -1
	}
	for r := range n {
		for _, x := range src.Floats(r, groups) {
			if _, ok := kernels.ToFixed(x); !ok {
				return r
			}
		}
	}
	return 0 // never
}

package rekt

import (
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// rows is a row-major matrix.
type rows struct {
	width int
	data  []float32
}

func (r rows) at(k int) []float32 { return r.data[k*r.width:][:r.width] }

// first returns a pointer to the first entry of row k.
func (r rows) first(k int) *float32 { return &r.data[k*r.width] }

// from returns a view that starts at row k.
func (r rows) from(k int) rows { return rows{r.width, r.data[k*r.width:]} }

// fromColumn returns a view that starts at column k.
func (r rows) fromColumn(k int) rows { return rows{r.width, r.data[k:]} }

// by returns a RowSet that selects the rows with the given indices.
func (r rows) by(index []int32) vector.RowSet {
	return vector.RowSet{Base: unsafe.Pointer(&r.data[0]), Stride: 4 * r.width, Index: &index[0]}
}

// address returns the address of row k. Row -1 is the row of zeros that take and grow add.
func (r rows) address(k int) unsafe.Pointer {
	return unsafe.Add(unsafe.Pointer(unsafe.SliceData(r.data)), 4*k*r.width)
}

// pointers returns the address of each row. It reuses the memory of its argument.
func (r rows) pointers(all []unsafe.Pointer) []unsafe.Pointer {
	all = resize(all, len(r.data)/r.width)
	for k := range all {
		all[k] = r.address(k)
	}
	return all
}

// take allocates max(n, 1) uninitialised rows from the arena. It puts a row of zeros before them, at index -1.
func (r *rows) take(memory *vector.Arena, n int) {
	all := vector.Take[float32](memory, (1+max(n, 1))*r.width)
	clear(all[:r.width])
	r.data = all[r.width:]
}

// grow is like take, but allocates on the heap. The contents are lost if it has to reallocate.
func (r *rows) grow(n int) {
	if need := max(n, 1) * r.width; need > len(r.data) {
		r.data = vector.Allocate[float32](r.width + need)[r.width:]
	}
}

// sumsOf returns a RowSet that selects the given rows of a tensor's fixed-point sums.
func sumsOf(sums []int64, width int, index []int32) vector.RowSet {
	return vector.RowSet{Base: unsafe.Pointer(&sums[0]), Stride: 8 * width, Index: &index[0]}
}

// zeroRows returns a RowSet in which every row is zero.
func (t *thread) zeroRows() vector.RowSet {
	return vector.RowSet{Base: unsafe.Pointer(&t.zeros[0]), Index: &t.order[0]}
}

// sumRows sets n rows to (a + b) + c.
func (t *thread) sumRows(n int, to, a, b, c vector.RowSet) {
	t.rowSums = vector.SumRowsArgs{Rows: n, Groups: t.x.width / vector.GroupUnits, Dst: to, A: a, B: b, C: c}
	t.e.tiles.ops.SumRows(&t.rowSums)
}

// copyRows copies n rows. It does so by adding zeros, so −0 may become +0.
func (t *thread) copyRows(n int, to, src vector.RowSet) {
	t.sumRows(n, to, src, t.zeroRows(), t.zeroRows())
}

// dropOut sets n rows to src with dropout applied, using the mask keep.
func (t *thread) dropOut(n int, to, src, keep vector.RowSet) {
	t.rowDrops = vector.DropRowsArgs{Rows: n, Groups: t.x.width / vector.GroupUnits, Dst: to, Src: src, Keep: keep, Gain: t.gain}
	t.e.tiles.ops.DropRows(&t.rowDrops)
}

// addDropped is like dropOut, but adds to the rows instead of overwriting them.
func (t *thread) addDropped(n int, to, src, keep vector.RowSet) {
	t.rowDrops = vector.DropRowsArgs{Rows: n, Groups: t.x.width / vector.GroupUnits, Dst: to, Src: src, Keep: keep, Gain: t.gain}
	t.e.tiles.ops.AddRows(&t.rowDrops)
}

// dotRows sets to[r] to the dot product of row r of a and row r of b, for r < n.
func (t *thread) dotRows(n int, a, b vector.RowSet, to []float32) {
	t.rowDots = vector.DotRowsArgs{Rows: n, Groups: t.x.width / vector.GroupUnits, A: a, B: b, Dst: &to[0]}
	t.e.tiles.ops.DotRows(&t.rowDots)
}

// relu applies ReLU to the slice a in place. It also sets one bit of active per entry, to record whether the entry was
// positive.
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

// fixRows converts n rows to fixed point and adds them to the sums of up to three tensors. It returns the index of the
// first row that is out of range, or -1.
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
	return 0 // unreachable
}

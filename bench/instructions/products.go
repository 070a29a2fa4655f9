package main

import (
	"fmt"
	"math/rand/v2"
	"unsafe"

	"cohort/kernels/vector"
)

// productWorkloads returns the three kinds of matrix products, in the sizes of the default models.
func productWorkloads(ops vector.Ops) []workload {
	return []workload{
		{"product/rekt/dense", denseProduct(ops, 32, 32, 128)},
		{"product/rekt/sparse", sparseProduct(ops, 400, 4)},
		{"product/rekt/outer", outerProduct(ops, 80, 32, 128)},
		{"product/dkt/dense", denseProduct(ops, 12, 200, 800)},
		{"product/dkt/one-row", denseProduct(ops, 1, 200, 800)},
		{"product/dkt/outer", outerProduct(ops, 80, 200, 800)},
	}
}

// randomFloats returns the same n numbers between 0 and 1 on every machine.
func randomFloats(n int) []float32 {
	random := rand.New(rand.NewPCG(1, uint64(n)))
	values := make([]float32, n)
	for k := range values {
		values[k] = random.Float32()
	}
	return values
}

// denseProduct multiplies a matrix of rows × k by a matrix of k × columns.
func denseProduct(ops vector.Ops, rows, k, columns int) func() error {
	_, panel := ops.Tile()
	a := randomFloats(rows * k)
	b := randomFloats(k * columns)
	c := make([]float32, rows*columns)
	return func() error {
		ops.Product(&vector.ProductArgs{
			A: &a[0], ARow: 4 * k, B: &b[0], BPanel: 4 * k * panel, C: &c[0], CRow: 4 * columns, K: k, Rows: rows, Columns: columns,
		})
		return nil
	}
}

// sparseProduct multiplies rows from which dropout has removed about 30 % of the units.
func sparseProduct(ops vector.Ops, rows, groups int) func() error {
	const units = vector.GroupUnits
	columns := groups * units
	keep := make([]uint32, rows)
	for k, x := range randomFloats(rows * units) {
		if x >= 0.3 {
			keep[k/units] |= 1 << (k % units)
		}
	}
	index := make([]int32, rows)
	for row := range index {
		index[row] = int32(row)
	}
	args := vector.SparseProductArgs{
		Rows: rows, Groups: groups, B: &randomFloats(units * columns)[0], Start: &randomFloats(columns)[0], Gain: 1,
		C:    vector.RowSet{Base: unsafe.Pointer(&randomFloats(rows * columns)[0]), Stride: 4 * columns, Index: &index[0]},
		A:    vector.RowSet{Base: unsafe.Pointer(&randomFloats(rows * units)[0]), Stride: 4 * units, Index: &index[0]},
		Keep: vector.RowSet{Base: unsafe.Pointer(&keep[0]), Stride: 4, Index: &index[0]},
	}
	return func() error {
		ops.SparseProduct(&args)
		return nil
	}
}

// outerProduct computes one sequence's gradient of a matrix of rows × columns, including the packing of the factors and
// the fixed-point conversion.
func outerProduct(ops vector.Ops, steps, rows, columns int) func() error {
	sum := vector.NewOuterSum(ops)
	left := randomFactor(steps, rows)
	right := randomFactor(steps, columns)
	sums := make([]int64, rows*columns)
	return func() error {
		if run := sum.Add(sums, []int{steps}, right, left); run >= 0 {
			return fmt.Errorf("run %d is out of the fixed-point range", run)
		}
		return nil
	}
}

func randomFactor(rows, width int) vector.Factor {
	values := randomFloats(rows * width)
	factor := vector.Factor{Width: width}
	for row := range rows {
		factor.Rows = append(factor.Rows, unsafe.Pointer(&values[row*width]))
	}
	return factor
}

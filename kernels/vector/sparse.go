package vector

import (
	"math/bits"
	"unsafe"

	"cohort/kernels"
)

// SparseProductArgs are the arguments of SparseProduct, a product that skips the units removed by dropout. Each row of
// A has GroupUnits floats. C[r][n] is the chain fma(A[r][k]·Gain, B[k][n], acc), starting from Start[n], over each k
// whose bit is set in row r of Keep, in ascending order.
type SparseProductArgs struct {
	Rows, Groups int // number of rows (at least 1), and groups of GroupUnits columns (3 or 4)
	C, A, Keep   RowSet
	B            *float32 // [GroupUnits][columns], without panels
	Start        *float32
	Gain         float32
}

func (portable) SparseProduct(p *SparseProductArgs) {
	columns := p.Groups * GroupUnits
	for r := range p.Rows {
		a := p.A.Floats(r, 1)
		c := p.C.Floats(r, p.Groups)
		copy(c, unsafe.Slice(p.Start, columns))
		for keep := *(*uint32)(p.Keep.at(r)); keep != 0; keep &= keep - 1 {
			k := bits.TrailingZeros32(keep)
			x := float32(a[k] * p.Gain)
			for n, y := range unsafe.Slice(OffsetPointer(p.B, 4*k*columns), columns) {
				c[n] = kernels.FMA(x, y, c[n])
			}
		}
	}
}

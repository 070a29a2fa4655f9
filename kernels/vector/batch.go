package vector

import (
	"unsafe"

	"cohort/kernels"
)

// GroupUnits is the number of floats that batch operations, such as SumRows, process at a time. Their row length must
// be a multiple of it.
const GroupUnits = 32

// RowSet selects rows of a matrix for a batch operation: row r starts Stride·Index[r] bytes after Base. An index may be
// negative if it still points to valid memory. In FixRowsArgs.To, a negative index skips the row.
type RowSet struct {
	Base   unsafe.Pointer
	Stride int
	Index  *int32
}

// SumRowsArgs are the arguments of SumRows: Dst = (A + B) + C. Rows of B are prefetched.
type SumRowsArgs struct {
	Rows, Groups int // number of rows, and groups of GroupUnits units per row; both at least 1
	Dst, A, B, C RowSet
}

// DropRowsArgs are the arguments of DropRows and AddRows. DropRows sets Dst to (Src·Factor)·Gain where the unit's bit
// in Keep is set, and to +0 elsewhere. AddRows adds the same value to Dst, row by row. Factor has one entry per row,
// and nil means 1.
type DropRowsArgs struct {
	Rows, Groups   int
	Dst, Src, Keep RowSet
	Factor         *float32
	Gain           float32
}

// PositiveRowsArgs are the arguments of PositiveRows, which applies Positive to each row.
type PositiveRowsArgs struct {
	Rows, Groups int
	Keep, Src    RowSet
}

// DotRowsArgs are the arguments of DotRows, which sets Dst[r] to the Dot of row r of A and row r of B.
type DotRowsArgs struct {
	Rows, Groups int
	A, B         RowSet
	Dst          *float32
}

// FixRowsArgs are the arguments of FixRows, which converts each row of Src to fixed point and adds it to the
// corresponding int64 row of each set in To. It skips sets with a nil Index and rows with a negative index. Rows of
// To[1] are prefetched.
type FixRowsArgs struct {
	Rows, Groups int
	Src          RowSet
	To           [3]RowSet
	worst        [16]uint32 // bits of the largest magnitudes
}

// ScoreArgs are the arguments of Score. Z holds N logits and Right their labels, 0 or 1. N is a multiple of ScoreUnits.
// Score writes the binary cross-entropy to Loss and its derivative, Sigmoid(Z) − Right, to Slope. The results are valid
// only for finite logits.
type ScoreArgs struct {
	Z, Right, Loss, Slope *float32
	N                     int
}

// ScoreUnits is the granularity of Score: the number of logits must be a multiple of it.
const ScoreUnits = 16

// AdamRowsArgs are the arguments of AdamRows, which applies Adam to each row with the gradient fma(Pull, Theta, Grad).
type AdamRowsArgs struct {
	Rows, Groups      int
	Theta, M, V, Grad RowSet
	AdamScalars
	Pull float32
}

// at returns row r of a set.
func (s RowSet) at(r int) unsafe.Pointer {
	return unsafe.Add(s.Base, s.Stride*int(*OffsetPointer(s.Index, 4*r)))
}

// Floats returns row r of the set as a slice of groups·GroupUnits floats.
func (s RowSet) Floats(r, groups int) []float32 {
	return unsafe.Slice((*float32)(s.at(r)), groups*GroupUnits)
}

func (portable) SumRows(p *SumRowsArgs) {
	for r := range p.Rows {
		dst := p.Dst.Floats(r, p.Groups)
		a := p.A.Floats(r, p.Groups)
		b := p.B.Floats(r, p.Groups)
		c := p.C.Floats(r, p.Groups)
		for u := range dst {
			dst[u] = float32(a[u]+b[u]) + c[u]
		}
	}
}

// dropRow returns a function that computes the value of unit u of row r after dropout.
func (p *DropRowsArgs) dropRow(r int) func(u int) float32 {
	src := p.Src.Floats(r, p.Groups)
	keep := (*byte)(p.Keep.at(r))
	factor := float32(1)
	if p.Factor != nil {
		factor = *OffsetPointer(p.Factor, 4*r)
	}
	return func(u int) float32 {
		if *OffsetPointer(keep, u/8)>>(u%8)&1 == 0 {
			return 0
		}
		return float32(float32(src[u]*factor) * p.Gain)
	}
}

func (portable) DropRows(p *DropRowsArgs) {
	for r := range p.Rows {
		dst := p.Dst.Floats(r, p.Groups)
		entry := p.dropRow(r)
		for u := range dst {
			dst[u] = entry(u)
		}
	}
}

func (portable) AddRows(p *DropRowsArgs) {
	for r := range p.Rows {
		dst := p.Dst.Floats(r, p.Groups)
		entry := p.dropRow(r)
		for u := range dst {
			dst[u] += entry(u)
		}
	}
}

func (o portable) PositiveRows(p *PositiveRowsArgs) {
	for r := range p.Rows {
		o.Positive(&PositiveArgs{(*byte)(p.Keep.at(r)), (*float32)(p.Src.at(r)), p.Groups * GroupUnits})
	}
}

func (o portable) DotRows(p *DotRowsArgs) {
	for r := range p.Rows {
		*OffsetPointer(p.Dst, 4*r) = o.Dot(p.A.Floats(r, p.Groups), p.B.Floats(r, p.Groups))
	}
}

func (o portable) FixRows(p *FixRowsArgs) bool { return fixRowByRow(o, p) }

// fixRowByRow implements FixRows one row at a time. It is used by paths that have no kernel for it, and if FloatSums is
// set.
func fixRowByRow(o Ops, p *FixRowsArgs) bool {
	good := true
	for r := range p.Rows {
		src := p.Src.Floats(r, p.Groups)
		for _, to := range p.To {
			if to.Index != nil && *OffsetPointer(to.Index, 4*r) >= 0 {
				good = AddGradients(o, unsafe.Slice((*int64)(to.at(r)), len(src)), src) && good
			}
		}
	}
	return good
}

func (o portable) AdamRows(p *AdamRowsArgs) {
	grad := make([]float32, p.Groups*GroupUnits)
	for r := range p.Rows {
		theta := p.Theta.Floats(r, p.Groups)
		for u, g := range p.Grad.Floats(r, p.Groups) {
			grad[u] = kernels.FMA(p.Pull, theta[u], g)
		}
		o.Adam(theta, p.M.Floats(r, p.Groups), p.V.Floats(r, p.Groups), grad, &p.AdamScalars)
	}
}

func (portable) Score(p *ScoreArgs) {
	loss := unsafe.Slice(p.Loss, p.N)
	slope := unsafe.Slice(p.Slope, p.N)
	right := unsafe.Slice(p.Right, p.N)
	for k, z := range unsafe.Slice(p.Z, p.N) {
		loss[k] = kernels.CrossEntropy(z, right[k] != 0)
		slope[k] = kernels.Sigmoid(z) - right[k]
	}
}

package vector

import (
	"unsafe"

	"cohort/kernels"
)

// GroupUnits is what the length of the rows of a batch must be a multiple of.
const GroupUnits = 32

// RowSet has a row for each row of a batch: row r is Stride·Index[r] bytes after Base. An index may be below 0 if there is
// memory, unless FixRows says otherwise.
type RowSet struct {
	Base   unsafe.Pointer
	Stride int
	Index  *int32
}

// SumRowsArgs are the arguments of SumRows: Dst = (A + B) + C. Rows of B are prefetched.
type SumRowsArgs struct {
	Rows, Groups int // number of rows, and of groups of GroupUnits units in each; at least 1
	Dst, A, B, C RowSet
}

// DropRowsArgs are the arguments of DropRows and AddRows: Dst = (Src·Factor)·Gain where the unit's bit in Keep is set, else
// +0; AddRows adds that to Dst, row by row. Factor has a number for each row; nil means 1.
type DropRowsArgs struct {
	Rows, Groups   int
	Dst, Src, Keep RowSet
	Factor         *float32
	Gain           float32
}

// PositiveRowsArgs are the arguments of PositiveRows, which does what Positive does for each row.
type PositiveRowsArgs struct {
	Rows, Groups int
	Keep, Src    RowSet
}

// DotRowsArgs are the arguments of DotRows: Dst[r] is what Dot returns for rows r of A and B.
type DotRowsArgs struct {
	Rows, Groups int
	A, B         RowSet
	Dst          *float32
}

// FixRowsArgs are the arguments of FixRows, which converts each row of Src to fixed point and adds it to a row of each set
// of To, which have int64. A set without an Index has none, nor is there one for an index below 0. Rows of To[1] are prefetched.
type FixRowsArgs struct {
	Rows, Groups int
	Src          RowSet
	To           [3]RowSet
	worst        [16]uint32 // bits of the largest magnitudes
}

// ScoreArgs are the arguments of Score, for N logits Z, a multiple of ScoreUnits, and Right, which is 0 or 1: Loss is the
// binary cross-entropy and Slope is its derivative, Sigmoid(Z) − Right. Both are valid for finite logits.
type ScoreArgs struct {
	Z, Right, Loss, Slope *float32
	N                     int
}

// ScoreUnits is what the number of logits of Score must be a multiple of.
const ScoreUnits = 16

// AdamRowsArgs are the arguments of AdamRows, which does what Adam does for each row, with the gradient fma(Pull, Theta, Grad).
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

// Floats returns row r of a set, which has so many groups of units.
func (s RowSet) Floats(r, groups int) []float32 {
	return unsafe.Slice((*float32)(s.at(r)), groups*GroupUnits)
}

func (portable) SumRows(p *SumRowsArgs) {
	for r := range p.Rows {
		dst, a, b, c := p.Dst.Floats(r, p.Groups), p.A.Floats(r, p.Groups), p.B.Floats(r, p.Groups), p.C.Floats(r, p.Groups)
		for u := range dst {
			dst[u] = float32(a[u]+b[u]) + c[u]
		}
	}
}

// dropRow returns the entry that a unit of a row gives to Dst.
func (p *DropRowsArgs) dropRow(r int) func(u int) float32 {
	src, keep, factor := p.Src.Floats(r, p.Groups), (*byte)(p.Keep.at(r)), float32(1)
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
		dst, entry := p.Dst.Floats(r, p.Groups), p.dropRow(r)
		for u := range dst {
			dst[u] = entry(u)
		}
	}
}

func (portable) AddRows(p *DropRowsArgs) {
	for r := range p.Rows {
		dst, entry := p.Dst.Floats(r, p.Groups), p.dropRow(r)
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

// fixRowByRow is FixRows for a path without a kernel of its own, and for the negative control.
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
	loss, slope := unsafe.Slice(p.Loss, p.N), unsafe.Slice(p.Slope, p.N)
	right := unsafe.Slice(p.Right, p.N)
	for k, z := range unsafe.Slice(p.Z, p.N) {
		loss[k], slope[k] = kernels.CrossEntropy(z, right[k] != 0), kernels.Sigmoid(z)-right[k]
	}
}

// Package vector provides the SIMD primitives from which the CPU engines are built, and the threads
// that run them. The primitives produce bit-identical results on every path: portable Go, AVX2 and
// AVX-512.
package vector

import "cohort/kernels"

// KeepUnits is the number of units whose dropout is drawn at once.
const KeepUnits = 64

// Ops are the vector primitives that engines are written in. Each is defined lane by lane, so
// that every implementation gives the same bits. Implementations are stateless and safe for
// concurrent use. Where the arguments are a struct, the caller owns it and must not rely on its
// content afterwards: an implementation may change it.
type Ops interface {
	// Tile returns the size of the largest part of a product that is computed at once. A panel is as wide.
	Tile() (rows, columns int)
	// Product computes a product.
	Product(p *ProductArgs)
	// SparseProduct computes a product without the terms that dropout has removed.
	SparseProduct(p *SparseProductArgs)
	// Transpose sets dst[n·dstRow + r] to src[r·srcRow + n] for so many rows r and columns n.
	Transpose(dst []float32, dstRow int, src []float32, srcRow, rows, columns int)
	// SumRows, DropRows, AddRows, PositiveRows, DotRows and AdamRows compute all rows of a batch, see their arguments.
	SumRows(p *SumRowsArgs)
	DropRows(p *DropRowsArgs)
	AddRows(p *DropRowsArgs)
	PositiveRows(p *PositiveRowsArgs)
	DotRows(p *DotRowsArgs)
	AdamRows(p *AdamRowsArgs)
	// FixRows adds rows to sums in fixed point. It returns false if an entry is out of range.
	FixRows(p *FixRowsArgs) bool
	// Score computes losses and their derivatives.
	Score(p *ScoreArgs)
	// Forward computes gates and state of a row of units from its pre-activations.
	Forward(p *ForwardArgs)
	// Backward computes the gradients of a row's pre-activations.
	Backward(p *BackwardArgs)
	// Scale multiplies a row by a factor and applies dropout.
	Scale(p *ScaleArgs)
	// Add adds two rows.
	Add(p *AddArgs)
	// Positive clears the bits of entries that are 0 or below.
	Positive(p *PositiveArgs)
	// Keep draws a row's dropout bits.
	Keep(p *KeepArgs)
	// KeepRows draws the dropout bits of a group of units for many rows.
	KeepRows(p *KeepRowsArgs)
	// Fixed converts src to fixed point and adds it to dst. It returns false if an entry is out of
	// range.
	Fixed(dst []int64, src []float32) bool
	// AddSums adds src to dst.
	AddSums(dst, src []int64)
	// Mean sets dst = FromFixed(src, scale). It returns false if an entry reaches SumLimit.
	Mean(dst []float32, src []int64, scale float64) bool
	// Dot returns the product of a and b in the order of the contract's logits: 16 chains that are
	// added up pairwise.
	Dot(a, b []float32) float32
	// Adam updates parameters and their moments by grad.
	Adam(theta, m, v, grad []float32, s *AdamScalars)
	// Burn does so many rounds of independent FMAs and returns the number of operations.
	Burn(rounds int) (flop int)

	addSumRows(p *AddSumRowsArgs)
	packTiles(p *packTilesArgs)
	packPanel(p *packPanelArgs)
	outer(p *outerArgs) bool  // returns false if a chain is out of range
	round(dst, src []float32) // sets dst to RoundBF16 of src
	pairOps() pairOps         // nil if the path has none on this machine
}

// ForwardArgs are the arguments of Forward, for N units. The pre-activations Z become Gates, and C,
// Tc = tanh C and H are written. The gates i, f, g, o are Stride bytes apart. Before is C of the
// step before, nil at a sequence's first step.
//
// With More, as many further rows follow: GateRow, StateRow and HRow are the bytes from one to the next of Z and Gates, of
// Before, C and Tc, and of H. N is then a multiple of GroupUnits.
type ForwardArgs struct {
	Z                       *float32
	Stride, N               int
	Gates, Before, C, Tc, H *float32

	More, GateRow, StateRow, HRow int
}

// BackwardArgs are the arguments of Backward, for N units. Gates are replaced by dG.
// The gradient of h is Head + After. Carry is dc·f of the following step and
// becomes that of this one. After is nil at a sequence's last step, Before (C of the step before)
// is nil at its first.
//
// With More, as many further rows follow: GateRow and StateRow are the bytes from one to the next of Gates, and of
// all others. N is then a multiple of GroupUnits.
type BackwardArgs struct {
	Gates                          *float32
	Stride, N                      int
	Before, Tc, Head, After, Carry *float32

	More, GateRow, StateRow int
}

// ScaleArgs are the arguments of Scale, for N units: Dst = (Src·Factor)·Gain where the unit's bit
// in Keep is set, else +0. If Keep is nil, Dst = Src·Factor.
type ScaleArgs struct {
	Dst, Src     *float32
	N            int
	Keep         *byte
	Factor, Gain float32
}

// AddArgs are the arguments of Add, for N units: Dst = A + B. Dst may be A or B.
type AddArgs struct {
	Dst, A, B *float32
	N         int
}

// PositiveArgs are the arguments of Positive, for N units: a unit's bit in Keep is cleared if its
// entry in Src is 0 or below. With a NaN it stays as it is.
type PositiveArgs struct {
	Keep *byte
	Src  *float32
	N    int
}

// KeepArgs are the arguments of Keep, for N groups of KeepUnits units. The bit of a unit in Dst says
// whether its Philox word, with counter (C0, C1, C2, unit/4), is at least the threshold Least.
type KeepArgs struct {
	Dst                           *byte
	N                             int
	Key0, Key1, C0, C1, C2, Least uint32
}

// fixedArgs: dst += src in fixed point, for n registers of int64. worst is a result.
type fixedArgs struct {
	dst   *int64
	src   *float32
	n     int
	worst uint64 // bits of the largest |src|
}

type meanArgs struct {
	dst   *float32
	src   *int64
	n     int
	scale float64
	union uint64 // bits from 53 on are set if an entry is out of range
}

// dotArgs: out = a·b over n groups of 8 entries.
type dotArgs struct {
	a, b *float32
	n    int
	out  float32
}

// AdamScalars are kernels.AdamStep as Adam takes it: Rest1 = 1−β1, Rest2 = 1−β2.
type AdamScalars struct {
	Beta1, Rest1, Beta2, Rest2, MinusRate, Root, Epsilon, MinusDecay float32
}

// ScalarsOf returns the scalars of an update as Adam takes them.
func ScalarsOf(a kernels.AdamStep) AdamScalars {
	return AdamScalars{
		Beta1: a.Beta1, Rest1: 1 - a.Beta1, Beta2: a.Beta2, Rest2: 1 - a.Beta2,
		MinusRate: -a.Rate, Root: a.Root, Epsilon: a.Epsilon, MinusDecay: -a.Decay,
	}
}

type adamArgs struct {
	theta, m, v, grad *float32
	n                 int
	s                 AdamScalars
}

// activateArgs: x becomes its sigmoid or, if tanh is not 0, its tanh. Only tests use it.
type activateArgs struct {
	x    *float32
	n    int
	tanh int
}

type burnArgs struct{ n int }

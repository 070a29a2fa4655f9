// Package vector provides the SIMD primitives from which the CPU engines are built, and the threads
// that run them. The primitives produce bit-identical results on every path: portable Go, AVX2,
// AVX-512 and NEON.
package vector

import "cohort/kernels"

// KeepUnits is the number of dropout bits that Keep draws at a time.
const KeepUnits = 64

// Ops are the vector primitives that the engines are built from. Each is defined lane by lane, so all implementations
// are bit-identical. Implementations are stateless and safe for concurrent use. They may modify an argument struct, so
// the caller must not rely on its contents after the call.
type Ops interface {
	// Tile returns the size of the largest block of a product that is computed at once. A product's right operand is
	// stored as panels, which are vertical strips as wide as a tile.
	Tile() (rows, columns int)
	// Product computes a matrix product.
	Product(p *ProductArgs)
	// SparseProduct computes a product without the terms that dropout has removed.
	SparseProduct(p *SparseProductArgs)
	// Transpose sets dst[n·dstRow + r] to src[r·srcRow + n] for all r < rows and n < columns.
	Transpose(dst []float32, dstRow int, src []float32, srcRow, rows, columns int)
	// SumRows, DropRows, AddRows, PositiveRows, DotRows and AdamRows process a batch of rows. See their argument types.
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
	// Positive clears the mask bits of the entries that are 0 or below.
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
	// Dot returns the dot product of a and b. It keeps 16 partial sums and adds them pairwise, as ../DESIGN.md
	// specifies for logits.
	Dot(a, b []float32) float32
	// Adam applies one Adam update with the gradient grad to the parameters theta and their moments m and v.
	Adam(theta, m, v, grad []float32, s *AdamScalars)
	// Burn runs the given number of rounds of independent FMAs and returns the number of floating-point operations.
	Burn(rounds int) (flop int)

	addSumRows(p *AddSumRowsArgs)
	packTiles(p *packTilesArgs)
	packPanel(p *packPanelArgs)
	outer(p *outerArgs) bool  // returns false if a sum is out of the fixed-point range
	round(dst, src []float32) // sets dst to RoundBF16 of src
	pairOps() pairOps         // nil if the path has no bf16 pair instructions on this machine
}

// ForwardArgs are the arguments of Forward, for N units. Forward reads the pre-activations Z and writes Gates, C, Tc =
// tanh C and H. The gates i, f, g, o are Stride bytes apart. Before is the previous step's C, or nil at a sequence's
// first step. C may be Before.
//
// More is the number of additional rows. If it is not 0, N must be a multiple of GroupUnits. The row strides in bytes
// are GateRow for Z and Gates, StateRow for Before, C and Tc, and HRow for H.
type ForwardArgs struct {
	Z                       *float32
	Stride, N               int
	Gates, Before, C, Tc, H *float32

	More, GateRow, StateRow, HRow int
}

// BackwardArgs are the arguments of Backward, for N units. Backward overwrites Gates with dG. The gradient of h is Head
// + After. Carry holds the next step's dc·f on entry and this step's on return. After is nil at a sequence's last step.
// Before is the previous step's C, or nil at the first step.
//
// More is the number of additional rows. If it is not 0, N must be a multiple of GroupUnits. The row strides in bytes
// are GateRow for Gates and StateRow for all other operands.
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

// PositiveArgs are the arguments of Positive, for N units. Positive clears a unit's bit in Keep if its entry in Src is
// 0 or below. A NaN leaves the bit unchanged.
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

// fixedArgs are the arguments of the kernel that adds src to dst in fixed point, for n groups of 4 entries
// (8 with AVX-512).
type fixedArgs struct {
	dst   *int64
	src   *float32
	n     int
	worst uint64 // output: bits of the largest |src|
}

type meanArgs struct {
	dst   *float32
	src   *int64
	n     int
	scale float64
	union uint64 // output: a high bit is set if an entry is out of range: from bit 53 on amd64, and from bit 52 on arm64
}

// dotArgs are the arguments of the kernel that sets out = a·b over n groups of 8 entries.
type dotArgs struct {
	a, b *float32
	n    int
	out  float32
}

// AdamScalars is kernels.AdamStep in the form that Ops.Adam uses. Rest1 is 1−β1 and Rest2 is 1−β2.
type AdamScalars struct {
	Beta1, Rest1, Beta2, Rest2, MinusRate, Root, Epsilon, MinusDecay float32
}

// ScalarsOf converts an AdamStep to AdamScalars.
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

// activateArgs are the arguments of a test-only kernel that replaces x with its sigmoid, or with its tanh if tanh is
// not 0.
type activateArgs struct {
	x    *float32
	n    int
	tanh int
}

type burnArgs struct{ n int }

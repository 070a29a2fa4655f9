package main

import (
	"fmt"

	"cohort/kernels"
)

// Byte offsets of the fields of outerArgs.
const (
	outerA = 8 * iota
	outerB
	outerC
	outerLengths
	outerChains
	outerTiles
	outerLinkBytes
	outerTileBytes
	outerAhead
	outerAheadAt
	outerFetches
	outerWorst
)

// outer generates a kernel for outerArgs and returns its name. The kernel processes a column of tiles from top to
// bottom. For each tile and run, it sums the outer products in float32, starting from +0, and adds the result to
// outerArgs.c in fixed point. It records the largest magnitudes in outerArgs.worst.
func (a *assembler) outer(t tile) string {
	name := a.function(a.kernelName("Outer")+t.String(), "outerArgs")
	a.op("MOVQ %d(AX), R11", outerA)
	a.op("MOVQ %d(AX), R13", outerLinkBytes)
	a.op("MOVQ %d(AX), DX", outerC)
	a.op("MOVQ %d(AX), R8", outerLengths)
	a.op("MOVQ %d(AX), R10", outerAhead)
	a.op("MOVQ %d(AX), R14", outerFetches)
	a.label("tile")
	a.op("MOVQ R11, SI")
	a.op("MOVQ %d(AX), BX", outerB)
	a.op("MOVQ %d(AX), R9", outerChains)
	a.op("LEAQ %d(DX), DI", 4*t.rows*a.bytes())
	a.label("chain")
	a.clearTile(t)
	a.op("MOVQ -8(R8)(R9*8), CX")
	a.chains(t, operands{
		left:    func(_, r int) (string, bool) { return fmt.Sprintf("%d(SI)", 4*r), r%2 == 0 },
		right:   func(k, v int) string { return fmt.Sprintf("%d(BX)", (2*k+v)*a.bytes()) },
		next:    func() { a.op("ADDQ R13, SI") },
		advance: func(links int) { a.op("ADDQ $%d, BX", 2*a.bytes()*links) },
		prefetch: func() {
			a.op("PREFETCHT1 (DI)") // prefetch the sums of the next tile
			a.op("ADDQ $%d, DI", 4*a.floats)
			a.prefetchLines(func() {
				a.op("MOVQ (R10)(R14*8), R12")
				a.op("ADDQ %d(AX), R12", outerAheadAt)
			})
		},
	})
	a.fixedConstants(t)
	for n := range t.rows * t.vectors {
		a.addAccumulator(t, n)
	}
	a.trackMaxMagnitude(t)
	a.op("DECQ R9")
	a.op("JNZ chain")
	a.op("ADDQ $%d, DX", 4*t.rows*a.bytes())
	a.op("ADDQ %d(AX), R11", outerTileBytes)
	a.op("DECQ %d(AX)", outerTiles)
	a.op("JNZ tile")
	a.op("MOVQ R14, %d(AX)", outerFetches)
	a.end()
	return name
}

// fixedConstants loads what addAccumulator needs into the registers above the accumulators.
func (a *assembler) fixedConstants(t tile) {
	free := t.rows * t.vectors
	if a.wide() {
		a.op("VBROADCASTSS %s, %s", a.constant(kernels.FixedOne), a.v(free))
		a.op("VBROADCASTSS %s, %s", a.word(0x7fffffff), a.v(free+1))
		return
	}
	a.op("VBROADCASTSD %s, %s", a.long("one30", 0x41d0000000000000), a.v(free))
	a.op("VBROADCASTSD %s, %s", a.long("magic", 0x4338000000000000), a.v(free+1))
}

// addAccumulator converts accumulator n to fixed point and adds it to the tile of C at DX. It leaves the magnitude in
// the accumulator.
func (a *assembler) addAccumulator(t tile, n int) {
	free := t.rows * t.vectors
	y := a.v(n)
	low := free + 2
	high := free + 3
	if a.wide() {
		a.op("VMULPS %s, %s, %s", a.v(free), y, a.v(low))
		a.op("VANDPS %s, %s, %s", a.v(free+1), y, y)
		a.op("VEXTRACTF64X4 $1, %s, %s", a.v(low), a.half(high))
		a.op("VCVTPS2QQ %s, %s", a.half(low), a.v(low))
		a.op("VCVTPS2QQ %s, %s", a.half(high), a.v(high))
	} else {
		a.op("VEXTRACTF128 $1, %s, %s", y, a.half(high))
		a.op("VCVTPS2PD %s, %s", a.half(n), a.v(low))
		a.op("VCVTPS2PD %s, %s", a.half(high), a.v(high))
		a.op("VANDPS %s, %s, %s", a.long("magnitude", 0x7fffffff7fffffff, 0x7fffffff7fffffff, 0x7fffffff7fffffff, 0x7fffffff7fffffff), y, y)
		for _, half := range []int{low, high} {
			a.op("VFMADD213PD %s, %s, %s", a.v(free+1), a.v(free), a.v(half))
			a.op("VPSUBQ %s, %s, %s", a.v(free+1), a.v(half), a.v(half))
		}
	}
	for k, half := range []int{low, high} {
		at := (2*n + k) * a.bytes()
		a.op("VPADDQ %d(DX), %s, %s", at, a.v(half), a.v(half))
		a.op("VMOVUPS %s, %d(DX)", a.v(half), at)
	}
}

// trackMaxMagnitude updates worst with the lane-wise maximum of the accumulators' magnitudes.
func (a *assembler) trackMaxMagnitude(t tile) {
	all := t.rows * t.vectors
	for step := 1; step < all; step *= 2 {
		for n := 0; n+step < all; n += 2 * step {
			a.op("VPMAXUD %s, %s, %s", a.v(n+step), a.v(n), a.v(n))
		}
	}
	a.op("VPMAXUD %d(AX), %s, %s", outerWorst, a.v(0), a.v(0))
	a.op("VMOVUPS %s, %d(AX)", a.v(0), outerWorst)
}

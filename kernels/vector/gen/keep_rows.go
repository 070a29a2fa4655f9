package main

import (
	"fmt"

	"cohort/kernels"
)

// Byte offsets of the fields of KeepRowsArgs.
const (
	keepRowsCounters = 32
	keepRowsKey      = 40 // followed by Key1, C0, First and Least
	keepRowsLeast    = 60
	keepRowsKeys     = 64
	keepRowsLast     = keepRowsKeys + 8*(philoxRounds-1)
	keepRowsFirsts   = keepRowsLast + 16
	keepRowsScratch  = keepRowsFirsts + 8*groupUnits/4
)

// keepVectors is the number of vectors that keepRows computes at once, to hide the latency of the multiplications. A
// vector has one row per 8-byte lane, and needs four registers, one per Philox word.
const keepVectors = 3

// The other registers of keepRows.
const (
	keepTemp = 4*keepVectors + iota
	keepKey0
	keepKey1
	keepThreshold
)

// Scratch slots that keepRows stores for each vector (see keepVectors). The first four slots cache the terms of Philox
// rounds 1 to 3 that depend only on the row.
const (
	rowC1Round1 = iota
	rowC3Round2 // includes the key of round 3
	rowC1Round3
	rowC0Round3 // excludes the counter's term
	rowDropped  // one bit per dropped word: odd words in the lower half of a lane, even words in the upper half
	rowSlots
)

// keepSlot returns the address of a scratch slot of vector v.
func keepSlot(v, slot int) string { return fmt.Sprintf("%d(BX)", 64*(v*rowSlots+slot)) }

// keepKey returns the address of word 0 or 1 of a Philox round's key. Rounds are numbered from 0.
func keepKey(round, word int) string { return fmt.Sprintf("%d(AX)", keepRowsKeys+8*round+4*word) }

// keepRows generates the kernel for KeepRowsArgs. Each 8-byte lane handles one row, and the inner loop goes through the
// counters from the last to the first.
func (a *assembler) keepRows() {
	rows := keepVectors * a.floats / 2
	a.function("keepRows", "KeepRowsArgs")
	a.load("R8", "SI", "DI", "DX")
	a.op("LEAQ %d(AX), BX", keepRowsScratch+63)
	a.op("ANDQ $-64, BX")
	a.op("VPBROADCASTD %d(AX), %s", keepRowsLeast, a.v(keepThreshold))
	a.label("rows")
	for v := range keepVectors {
		a.beginRows(v)
	}
	a.op("MOVQ %d(AX), CX", keepRowsCounters)
	a.label("counter")
	state := a.beginCounter()
	for round := 3; round < philoxRounds-1; round++ {
		a.op("VPBROADCASTD %s, %s", keepKey(round, 0), a.v(keepKey0))
		a.op("VPBROADCASTD %s, %s", keepKey(round, 1), a.v(keepKey1))
		for v, c := range state {
			a.multiplyWords(c)
			a.op("VPSRLQ $32, %s, %s", a.v(c[2]), a.v(keepTemp))
			a.mix(keepKey0, keepTemp, c[1])
			a.op("VPSRLQ $32, %s, %s", a.v(c[0]), a.v(keepTemp))
			a.mix(keepKey1, keepTemp, c[3])
			state[v] = counters{c[1], c[2], c[3], c[0]}
		}
	}
	a.op("VBROADCASTSD %d(AX), %s", keepRowsLast, a.v(keepKey0))
	a.op("VBROADCASTSD %d(AX), %s", keepRowsLast+8, a.v(keepKey1))
	for v, c := range state {
		a.endCounter(v, c)
	}
	a.op("DECQ CX")
	a.op("JNZ counter")
	for v := range keepVectors {
		a.endRows(v)
	}
	a.op("ADDQ $%d, SI", 8*rows)
	a.op("SUBQ $%d, R8", rows)
	a.op("JG rows")
	a.end()
}

// multiplier returns the address of a vector with Philox's multiplier n (0 or 1) in all lanes.
func (a *assembler) multiplier(n int) string {
	return a.long(fmt.Sprintf("philox%d", n), a.repeatWord([]uint64{kernels.PhiloxM0, kernels.PhiloxM1}[n])...)
}

// multiplyWords multiplies words 0 and 2 by the Philox multipliers, in place.
func (a *assembler) multiplyWords(c counters) {
	a.op("VPMULUDQ %s, %s, %s", a.multiplier(0), a.v(c[0]), a.v(c[0]))
	a.op("VPMULUDQ %s, %s, %s", a.multiplier(1), a.v(c[2]), a.v(c[2]))
}

// beginRows precomputes, for the rows in vector v, the Philox terms that are the same for all counters.
func (a *assembler) beginRows(v int) {
	x := a.v(4 * v)
	y := a.v(4*v + 1)
	key := a.v(keepKey0)
	withKey := func(round, word int, register string) {
		a.op("VPBROADCASTD %s, %s", keepKey(round, word), key)
		a.op("VXORPS %s, %s, %[2]s", key, register)
	}
	a.op("VMOVUPS %d(SI), %s", v*a.bytes(), x)
	a.op("VPMULUDQ %s, %s, %s", a.multiplier(1), x, y)
	a.op("VMOVUPS %s, %s", y, keepSlot(v, rowC1Round1))
	a.op("VXORPS %s, %s, %[2]s", y, x)
	a.op("VPSRLQ $32, %s, %[1]s", x)
	withKey(0, 0, x)
	a.op("VPMULUDQ %s, %s, %s", a.multiplier(0), x, y)
	a.op("VPSRLQ $32, %s, %s", y, x)
	withKey(1, 1, x)
	withKey(2, 1, y)
	a.op("VMOVUPS %s, %s", y, keepSlot(v, rowC3Round2))
	a.op("VPMULUDQ %s, %s, %[2]s", a.multiplier(1), x)
	a.op("VMOVUPS %s, %s", x, keepSlot(v, rowC1Round3))
	a.op("VPSRLQ $32, %s, %[1]s", x)
	a.op("VMOVUPS %s, %s", x, keepSlot(v, rowC0Round3))
	a.op("VXORPS %s, %[1]s, %[1]s", x)
	a.op("VMOVUPS %s, %s", x, keepSlot(v, rowDropped))
}

// beginCounter computes the words of counter CX − 1 after three rounds, and returns their registers.
func (a *assembler) beginCounter() (state [keepVectors]counters) {
	a.op("VPBROADCASTD %d(AX)(CX*8), %s", keepRowsFirsts-8, a.v(keepKey0))
	a.op("VPBROADCASTD %d(AX)(CX*8), %s", keepRowsFirsts-4, a.v(keepKey1))
	for v := range state {
		c := counters{4 * v, 4*v + 1, 4*v + 2, 4*v + 3}
		a.op("VXORPS %s, %s, %s", keepSlot(v, rowC1Round1), a.v(keepKey0), a.v(c[3]))
		a.op("VPMULUDQ %s, %s, %[2]s", a.multiplier(0), a.v(c[3]))
		a.op("VXORPS %s, %s, %s", keepSlot(v, rowC0Round3), a.v(keepKey1), a.v(c[0]))
		a.op("VMOVUPS %s, %s", keepSlot(v, rowC1Round3), a.v(c[1]))
		a.op("VPSRLQ $32, %s, %s", a.v(c[3]), a.v(c[2]))
		a.op("VXORPS %s, %s, %[2]s", keepSlot(v, rowC3Round2), a.v(c[2]))
		state[v] = c
	}
	return state
}

// endCounter computes the last round, which leaves two words in each lane, and shifts a bit for each word into rowDropped.
func (a *assembler) endCounter(v int, c counters) {
	a.multiplyWords(c)
	for _, half := range [][3]int{{c[2], c[1], keepKey0}, {c[0], c[3], keepKey1}} {
		words := half[0]
		other := half[1]
		key := half[2]
		a.op("VPSLLQ $32, %s, %[1]s", a.v(other))
		a.mix(key, other, words)
		if a.wide() {
			a.op("VPCMPGTD %s, %s, K1", a.v(words), a.v(keepThreshold))
			a.op("VPMOVM2D K1, %s", a.v(words))
			continue
		}
		a.op("VPCMPGTD %s, %s, %[1]s", a.v(words), a.v(keepThreshold))
	}
	bits := a.v(c[1])
	a.op("VMOVUPS %s, %s", keepSlot(v, rowDropped), bits)
	for _, dropped := range []int{c[0], c[2]} { // a lane holds −1 if its word is below the threshold
		a.op("VPSLLD $2, %s, %[1]s", bits)
		a.op("VPSUBD %s, %s, %[2]s", a.v(dropped), bits)
	}
	a.op("VMOVUPS %s, %s", bits, keepSlot(v, rowDropped))
}

// endRows interleaves the bits of even and odd words, inverts them and writes them to the rows at DI.
func (a *assembler) endRows(v int) {
	odd := a.v(4 * v)
	even := a.v(4*v + 1)
	a.op("VMOVUPS %s, %s", keepSlot(v, rowDropped), odd)
	a.op("VPSRLQ $32, %s, %s", odd, even)
	a.op("VPADDD %s, %[1]s, %[1]s", odd)
	a.op("VXORPS %s, %s, %[2]s", even, odd)
	a.op("VXORPS %s, %s, %[2]s", a.long("ones", a.repeatWord(1<<32-1)...), odd)
	a.op("VMOVUPS %s, %s", odd, keepSlot(v, rowDropped))
	for lane := range a.floats / 2 {
		a.op("MOVL %d(BX), R9", 64*(v*rowSlots+rowDropped)+8*lane)
		a.op("MOVL R9, (DI)")
		a.op("ADDQ DX, DI")
	}
}

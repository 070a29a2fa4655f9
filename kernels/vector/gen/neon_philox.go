package main

import "cohort/kernels"

// philoxBlocks is the number of blocks of four counters that the NEON kernels compute at once. Block b has its words in
// the registers 4b to 4b+3, one counter per lane.
const philoxBlocks = 2

// The other registers of the Philox kernels. Those with the suffix 0 are followed by their counterpart for word 1.
const (
	philoxProducts    vreg = 8 // four scratch registers
	philoxKey0        vreg = 12
	philoxRoundKey0   vreg = 14
	philoxIncrement0  vreg = 16
	philoxMultiplier0 vreg = 18
	philoxThreshold   vreg = 20
	philoxFree        vreg = 21 // the first register that is left to the kernel
)

func (n *neon) loadPhiloxConstants() {
	for k, word := range []uint32{kernels.PhiloxW0, kernels.PhiloxW1, kernels.PhiloxM0, kernels.PhiloxM1} {
		n.loadConstant(philoxIncrement0+vreg(k), allWords(word))
	}
}

// drawKeepMasks replaces each word of the counters with all ones if its Philox output is at least the threshold, and with
// zero otherwise.
func (n *neon) drawKeepMasks() {
	for round := range philoxRounds {
		for w := range vreg(2) {
			if round == 0 {
				n.copyRegister(philoxRoundKey0+w, philoxKey0+w)
			} else {
				n.emit("add", philoxRoundKey0+w, philoxRoundKey0+w, philoxIncrement0+w)
			}
		}
		for block := range vreg(philoxBlocks) {
			n.philoxRound(4 * block)
		}
	}
	for _, word := range consecutiveRegisters(0, 4*philoxBlocks) {
		n.emit("cmhs", word, word, philoxThreshold)
	}
}

// philoxRound generates one round on the four registers from c on: c0 = high1 ^ c1 ^ key0, c1 = low1,
// c2 = high0 ^ c3 ^ key1, c3 = low0. Product 0 comes from c0 and product 1 from c2.
func (n *neon) philoxRound(c vreg) {
	for w := range vreg(2) {
		n.emit("umull", philoxProducts+2*w, c+2*w, philoxMultiplier0+w)
		n.emit("umull2", philoxProducts+2*w+1, c+2*w, philoxMultiplier0+w)
	}
	for w := range vreg(2) {
		even := c + 2*w
		odd := even + 1
		product := philoxProducts + 2*(1-w)
		n.emit("eor", odd, odd, philoxRoundKey0+w)
		n.emit("uzp2", even, product, product+1)
		n.emit("eor", even, even, odd)
		n.emit("uzp1", odd, product, product+1)
	}
}

// keep generates the dropout kernel for KeepArgs{Dst, N, Key0, Key1, C0, C1, C2, Least}. N counts groups of 32 units.
func (n *neon) keep() {
	const dst, count = "R1", "R2"
	const c0, numbers, four, bit, bits = philoxFree, philoxFree + 3, philoxFree + 4, philoxFree + 5, philoxFree + 6
	n.function("keep", "KeepArgs", dst, count)
	n.loadPhiloxConstants()
	n.broadcastFields(16, philoxKey0, philoxKey0+1, c0, c0+1, c0+2, philoxThreshold)
	n.loadConstant(numbers, lanesOf(0, 1, 2, 3))
	n.loadConstant(four, allWords(4))
	n.forEach(count, 1, func() {
		for block := range vreg(philoxBlocks) {
			for w := range vreg(4) {
				n.copyRegister(4*block+w, c0+w) // the register numbers follows c2
			}
			n.emit("add", numbers, numbers, four)
		}
		n.drawKeepMasks()
		n.clearRegisters(bits)
		for k, mask := range consecutiveRegisters(0, 4*philoxBlocks) {
			first := uint32(1) << (k/4*16 + k%4)
			n.loadConstant(bit, lanesOf(first, first<<4, first<<8, first<<12))
			n.emit("bit", bits, mask, bit)
		}
		n.emit("addv", bits, bits)
		n.op("FMOVS.P F%d, 4(%s)", bits, dst)
	})
	n.op("RET")
}

// keepRows generates the kernel for KeepRowsArgs. Each lane handles one row. The inner loop goes through the counters from
// the last to the first, and shifts their bits into the result.
func (n *neon) keepRows() {
	const rows, sources, dst, stride, counters, first = "R1", "R2", "R3", "R4", "R5", "R6"
	const c0 = philoxFree
	words := consecutiveRegisters(c0+1, 2*philoxBlocks) // C2 and C1 of each block
	results := consecutiveRegisters(c0+1+2*philoxBlocks, philoxBlocks)
	n.function("keepRows", "KeepRowsArgs", rows, sources, dst, stride)
	n.loadPhiloxConstants()
	n.broadcastFields(keepRowsKey, philoxKey0, philoxKey0+1, c0)
	n.broadcastFields(keepRowsKey+16, philoxThreshold)
	n.op("MOVWU %d(R0), %s", keepRowsKey+12, first)
	n.op("SUB $1, %s", first) // counters is one more than the index of a counter
	n.countDown(rows, neonFloats*philoxBlocks, func() {
		for block, bits := range results {
			n.op("VLD2.P 32(%s), [V%d.S4, V%d.S4]", sources, words[2*block], words[2*block+1])
			n.loadConstant(bits, allWords(1<<32-1))
		}
		n.op("MOVD %d(R0), %s", keepRowsCounters, counters)
		n.countDown(counters, 1, func() {
			n.op("ADD %s, %s, R16", first, counters)
			for block := range vreg(philoxBlocks) {
				n.copyRegister(4*block, c0)
				n.copyRegister(4*block+1, words[2*block+1])
				n.copyRegister(4*block+2, words[2*block])
				n.op("VDUP R16, V%d.S4", 4*block+3)
			}
			n.drawKeepMasks()
			for mask := vreg(4*philoxBlocks - 1); mask >= 0; mask-- {
				bits := results[mask/4]
				n.emit("add", bits, bits, bits)
				n.emit("sub", bits, bits, mask) // the mask is −1 for a kept unit
			}
		})
		for row := range neonFloats * philoxBlocks {
			n.op("VST1 V%d.S[%d], (%s)", results[row/neonFloats], row%neonFloats, dst)
			n.op("ADD %s, %s", stride, dst)
		}
	})
	n.op("RET")
}

package main

// The registers of the kernels that apply dropout.
const (
	dropFactor vreg = 16 + iota
	dropGain
	dropWord // the keep bits, in every lane
	dropMask
	unitBits vreg = 24 // the first of the registers that loadUnitBits fills
)

// loadUnitBits loads constants for the given number of registers of units. The lane of unit u gets 1<<u.
func (n *neon) loadUnitBits(count int) {
	for k, r := range consecutiveRegisters(unitBits, count) {
		first := uint32(1) << (neonFloats * k)
		n.loadConstant(r, lanesOf(first, first<<1, first<<2, first<<3))
	}
}

// loadScaled loads the units and multiplies them by dropFactor.
func (n *neon) loadScaled(src string, units []vreg) {
	n.loadNext(src, units...)
	for _, x := range units {
		n.emit("fmul", x, x, dropFactor)
	}
}

// applyDropout multiplies the units by dropGain, and clears those whose bit in dropWord is clear.
func (n *neon) applyDropout(units []vreg) {
	for k, x := range units {
		n.emit("fmul", x, x, dropGain)
		n.emit("cmtst", dropMask, dropWord, unitBits+vreg(k))
		n.emit("and", x, x, dropMask)
	}
}

// scale generates the kernel for ScaleArgs{Dst, Src, N, Keep, Factor, Gain}.
func (n *neon) scale() {
	const dst, src, count, keep = "R1", "R2", "R3", "R4"
	n.function("scale", "ScaleArgs", dst, src, count, keep)
	units := consecutiveRegisters(0, 2)
	n.broadcastFields(32, dropFactor, dropGain)
	n.loadUnitBits(len(units))
	n.forEach(count, 2*neonFloats, func() {
		n.loadScaled(src, units)
		n.ifNotZero(keep, func() {
			n.op("VLD1R.P 1(%s), [V%d.B16]", keep, dropWord)
			n.applyDropout(units)
		})
		n.storeNext(dst, units...)
	})
	n.op("RET")
}

// dropRows generates the kernel for DropRowsArgs{Rows, Groups, Dst, Src, Keep, Factor, Gain}. The result is added to Dst
// if add is true, and stored in Dst otherwise.
func (n *neon) dropRows(name string, add bool) {
	const dst, src, keep, factors, old = "R1", "R2", "R3", "R4", "R5"
	const fields = batchSets + 3*setSize
	n.function(name, "DropRowsArgs")
	units := consecutiveRegisters(0, neonGroupRegisters)
	n.op("MOVD %d(R0), %s", fields, factors)
	n.broadcastFields(fields+8, dropGain)
	n.loadConstant(dropFactor, allFloats(1))
	n.loadUnitBits(len(units))
	n.eachRow([]string{dst, src, keep}, func() {
		n.ifNotZero(factors, func() { n.op("VLD1R.P 4(%s), [V%d.S4]", factors, dropFactor) })
		n.eachGroup(func() {
			n.loadScaled(src, units)
			n.op("VLD1R.P 4(%s), [V%d.S4]", keep, dropWord)
			n.applyDropout(units)
			if add {
				n.op("MOVD %s, %s", dst, old)
				n.addNext("fadd", old, units, 8)
			}
			n.storeNext(dst, units...)
		})
	})
	n.op("RET")
}

// findNotPositive loads the given number of registers, and sets a bit of R16 for each unit that is 0 or below.
func (n *neon) findNotPositive(src string, count int) {
	units := consecutiveRegisters(0, count)
	n.loadNext(src, units...)
	for k, x := range units {
		n.emit("fcmle #0", x, x)
		n.emit("and", x, x, unitBits+vreg(k))
		if k > 0 {
			n.emit("orr", 0, 0, x)
		}
	}
	n.emit("addv", 0, 0)
	n.op("FMOVS F0, R16")
}

// positive generates the kernel for PositiveArgs{Keep, Src, N}.
func (n *neon) positive() {
	const keep, src, count = "R1", "R2", "R3"
	n.function("positive", "PositiveArgs", keep, src, count)
	n.loadUnitBits(2)
	n.forEach(count, 2*neonFloats, func() {
		n.findNotPositive(src, 2)
		n.op("MOVBU (%s), R17", keep)
		n.op("BIC R16, R17")
		n.op("MOVB.P R17, 1(%s)", keep)
	})
	n.op("RET")
}

// positiveRows generates the kernel for PositiveRowsArgs{Rows, Groups, Keep, Src}.
func (n *neon) positiveRows() {
	const keep, src = "R1", "R2"
	n.function("positiveRows", "PositiveRowsArgs")
	n.loadUnitBits(neonGroupRegisters)
	n.eachRow([]string{keep, src}, func() {
		n.eachGroup(func() {
			n.findNotPositive(src, neonGroupRegisters)
			n.op("MOVWU (%s), R17", keep)
			n.op("BIC R16, R17")
			n.op("MOVW.P R17, 4(%s)", keep)
		})
	})
	n.op("RET")
}

package main

import "cohort/kernels"

// fixedConversion holds the registers of the fixed-point conversion.
type fixedConversion struct {
	worst vreg // the lane-wise maximum of the magnitudes' bits, in which a NaN is the largest
	one   vreg // kernels.FixedOne
	temp  vreg // the first of four scratch registers
}

func (n *neon) loadFixedOne(c fixedConversion) { n.loadConstant(c.one, allFloats(kernels.FixedOne)) }

// toFixed converts the floats in x to two registers of int64, and overwrites x. The scaling is by a power of two, so it is
// exact.
func (n *neon) toFixed(c fixedConversion, x, low, high vreg) {
	n.emit("fabs", low, x)
	n.emit("umax", c.worst, c.worst, low)
	n.emit("fmul", x, x, c.one)
	n.emit("fcvtl", low, x)
	n.emit("fcvtl2", high, x)
	n.emit("fcvtns.d", low, low)
	n.emit("fcvtns.d", high, high)
}

// addToSums adds two registers of int64 to memory, and advances the pointer. It overwrites the registers temp and temp+1.
func (n *neon) addToSums(pointer string, low, high, temp vreg) {
	n.loadAt(pointer, 0, temp, temp+1)
	n.emit("add.d", temp, temp, low)
	n.emit("add.d", temp+1, temp+1, high)
	n.storeNext(pointer, temp, temp+1)
}

// addToFixed converts x to fixed point, adds it to memory, and advances the pointer.
func (n *neon) addToFixed(c fixedConversion, x vreg, pointer string) {
	n.toFixed(c, x, c.temp, c.temp+1)
	n.addToSums(pointer, c.temp, c.temp+1, c.temp+2)
}

// fixed generates dst += ToFixed(src) for fixedArgs{dst, src, n, worst}, on 4n floats.
func (n *neon) fixed() {
	const dst, src, count = "R1", "R2", "R3"
	n.function("fixed", "fixedArgs", dst, src, count)
	c := fixedConversion{worst: 30, one: 31, temp: 1}
	n.loadFixedOne(c)
	n.clearRegisters(c.worst)
	n.countDown(count, 1, func() {
		n.loadNext(src, 0)
		n.addToFixed(c, 0, dst)
	})
	n.emit("umaxv", c.worst, c.worst)
	n.op("FMOVD F%d, 24(R0)", c.worst)
	n.op("RET")
}

// fixRows generates the kernel for FixRowsArgs{Rows, Groups, Src, To, worst}. See assembler.fixRows.
func (n *neon) fixRows() {
	const src = "R1"
	const to = batchSets + setSize
	targets := []string{"R2", "R3", "R4"}
	n.function("fixRows", "FixRowsArgs")
	c := fixedConversion{worst: 30, one: 31, temp: 24}
	floats := consecutiveRegisters(16, neonGroupRegisters)
	n.loadFixedOne(c)
	n.clearRegisters(c.worst)
	n.eachRow([]string{src}, func() {
		for k, target := range targets {
			n.optionalRowOf(to+k*setSize, target)
		}
		n.eachGroup(func() {
			n.loadNext(src, floats...)
			for k, x := range floats {
				n.toFixed(c, x, vreg(2*k), vreg(2*k+1))
			}
			for _, target := range targets {
				n.ifNotZero(target, func() {
					for k := range floats {
						n.addToSums(target, vreg(2*k), vreg(2*k+1), c.temp)
					}
				})
			}
		})
	})
	n.op("FMOVQ F%d, %d(R0)", c.worst, to+len(targets)*setSize)
	n.op("RET")
}

// mean generates dst = FromFixed(src, scale) for meanArgs{dst, src, n, scale, union}, on 4n sums. It sets union to the
// bitwise OR of their magnitudes.
func (n *neon) mean() {
	const dst, src, count = "R1", "R2", "R3"
	const temp, scale, union vreg = 2, 3, 4
	n.function("mean", "meanArgs", dst, src, count, "R4")
	n.op("VDUP R4, V%d.D2", scale)
	n.clearRegisters(union)
	n.countDown(count, 1, func() {
		n.loadNext(src, 0, 1)
		for _, q := range consecutiveRegisters(0, 2) {
			n.emit("abs.d", temp, q)
			n.emit("orr", union, union, temp)
			n.emit("scvtf.d", q, q)
			n.emit("fmul.d", q, q, scale)
		}
		n.emit("fcvtn", 0, 0)
		n.emit("fcvtn2", 0, 1)
		n.storeNext(dst, 0)
	})
	n.emit("zip2.d", temp, union, union)
	n.emit("orr", union, union, temp)
	n.op("FMOVD F%d, 32(R0)", union)
	n.op("RET")
}

// addSums generates dst += src for addSumsArgs{dst, src, n}, on 8n int64 values.
func (n *neon) addSums() {
	const dst, src, count = "R1", "R2", "R3"
	n.function("addSums", "addSumsArgs", dst, src, count)
	n.countDown(count, 1, func() { n.addSumRegisters(dst, src, 4) })
	n.op("RET")
}

// addSumRows generates Dst += Src for AddSumRowsArgs{Rows, Groups, Dst, Src}, in groups of 16 int64.
func (n *neon) addSumRows() {
	const dst, src = "R1", "R2"
	n.function("addSumRows", "AddSumRowsArgs")
	n.eachRow([]string{dst, src}, func() {
		n.eachGroup(func() { n.addSumRegisters(dst, src, 8) })
	})
	n.op("RET")
}

// addSumRegisters adds the given number of registers of int64 from src to dst, and advances both pointers.
func (n *neon) addSumRegisters(dst, src string, count int) {
	sums := consecutiveRegisters(0, count)
	n.loadAt(dst, 0, sums...)
	n.addNext("add.d", src, sums, vreg(count))
	n.storeNext(dst, sums...)
}

package main

import (
	"fmt"
	"strings"
)

// NEON's tiles have the shapes of AVX2's. A vector of a tile is then two registers, so the largest tile has 24
// accumulators.
const (
	neonHeight      = 6
	neonPanelFloats = 16
)

// neonAccumulators returns the registers of each row of a tile.
func neonAccumulators(t tile) [][]vreg {
	rows := make([][]vreg, t.rows)
	for r := range rows {
		rows[r] = consecutiveRegisters(vreg(2*t.vectors*r), 2*t.vectors)
	}
	return rows
}

// products generates the product and outer-product kernels for each tile height, and their tables.
func (n *neon) products() {
	var products, outers strings.Builder
	for rows := 1; rows <= neonHeight; rows++ {
		products.WriteString("{")
		for _, t := range (isa{height: neonHeight}).tiles(rows) {
			products.WriteString(n.product(t) + ",")
		}
		products.WriteString("},\n")
		outers.WriteString(n.outer(tile{rows, 2}) + ",\n")
	}
	n.table("Products", "productKernels", products.String())
	n.table("Outers", "outerKernels", outers.String())
}

// multiplyByLane generates sums[k] += factors[k]·x[lane] for each k.
func (n *neon) multiplyByLane(sums, factors []vreg, x vreg, lane int) {
	for k, factor := range factors {
		n.emit(fmt.Sprintf("fmla[%d]", lane), sums[k], factor, x)
	}
}

// product generates a kernel for ProductArgs and returns its name. It computes ProductArgs.rounds tiles of C from left to
// right, and does not prefetch. R1 to R6 point into the rows of A, and R7 and R8 into the panels of B.
func (n *neon) product(t tile) string {
	const nextPanel, c, at, rounds, stride, panelStride, links = "R9", "R10", "R11", "R12", "R13", "R14", "R15"
	name := n.function("product"+t.String(), "ProductArgs")
	n.op("MOVD %d(R0), %s", productB, nextPanel)
	n.op("MOVD %d(R0), %s", productC, c)
	n.op("MOVD %d(R0), %s", productAt, at)
	n.op("MOVD %d(R0), %s", productRounds, rounds)
	n.op("MOVD %d(R0), %s", productARow, stride)
	n.op("MOVD %d(R0), %s", productBPanel, panelStride)
	n.countDown(rounds, 1, func() {
		n.startChains(t, at)
		n.op("MOVD %d(R0), R1", productA)
		for r := 1; r < t.rows; r++ {
			n.op("ADD %s, R%d, R%d", stride, r, r+1)
		}
		for panel := range max(t.vectors/2, 1) {
			n.op("MOVD %s, R%d", nextPanel, 7+panel)
			n.op("ADD %s, %s", panelStride, nextPanel)
		}
		n.op("MOVD %d(R0), %s", productK, links)
		n.op("LSR $2, %s, R16", links)
		n.forEach("R16", 1, func() { n.addLinks(t, neonFloats) })
		n.op("AND $3, %s", links)
		n.forEach(links, 1, func() { n.addLinks(t, 1) })
		n.storeChains(t, c)
		n.op("ADD $%d, %s", 2*neonBytes*t.vectors, at)
		n.op("ADD $%d, %s", 2*neonBytes*t.vectors, c)
	})
	n.op("RET")
	return name
}

// addLinks adds one or four terms to every accumulator. A register holds the terms of one row of A, and B passes through
// the last two registers.
func (n *neon) addLinks(t tile, links int) {
	left := consecutiveRegisters(24, t.rows)
	right := consecutiveRegisters(30, 2)
	for r, x := range left {
		if links == 1 {
			n.op("FMOVS.P 4(R%d), F%d", 1+r, x)
		} else {
			n.loadNext(fmt.Sprint("R", 1+r), x)
		}
	}
	for lane := range links {
		for v := range t.vectors {
			n.loadNext(fmt.Sprint("R", 7+v/2), right...)
			for r, sums := range neonAccumulators(t) {
				n.multiplyByLane(sums[2*v:], right, left[r], lane)
			}
		}
	}
}

// startChains loads the accumulators from the rows of Start at the offset in register at, or sets them to +0 if Start is nil.
func (n *neon) startChains(t tile, at string) {
	n.op("MOVD %d(R0), R16", productStart)
	n.op("CBZ R16, zero")
	for r, sums := range neonAccumulators(t) {
		n.op("MOVD %d(R16), R17", 8*r)
		n.op("ADD %s, R17", at)
		n.loadAt("R17", 0, sums...)
	}
	n.op("B start")
	n.label("zero")
	for _, sums := range neonAccumulators(t) {
		n.clearRegisters(sums...)
	}
	n.label("start")
}

// storeChains writes the accumulators to the tile that register c points to, or adds them to it.
func (n *neon) storeChains(t tile, c string) {
	eachRow := func(body func(sums []vreg)) {
		n.op("MOVD %s, R17", c)
		for _, sums := range neonAccumulators(t) {
			body(sums)
			n.op("ADD R16, R17")
		}
	}
	n.op("MOVD %d(R0), R16", productCRow)
	n.op("SUB $%d, R16", 2*neonBytes*t.vectors) // the gap between the tile's rows
	n.op("MOVD %d(R0), R17", productAdd)
	n.ifNotZero("R17", func() {
		eachRow(func(sums []vreg) { n.addNext("fadd", "R17", sums, 24) })
	})
	eachRow(func(sums []vreg) { n.storeNext("R17", sums...) })
}

// addNext loads as many registers as there are sums, starting at register temp, and adds them to the sums with the given
// instruction. It advances the pointer.
func (n *neon) addNext(instruction, pointer string, sums []vreg, temp vreg) {
	terms := consecutiveRegisters(temp, len(sums))
	n.loadNext(pointer, terms...)
	for k, sum := range sums {
		n.emit(instruction, sum, sum, terms[k])
	}
}

// outer generates a kernel for outerArgs and returns its name. See assembler.outer.
func (n *neon) outer(t tile) string {
	const tileA, b, tileC, lengths, chains, tiles, linkBytes, tileBytes = "R1", "R2", "R3", "R4", "R5", "R6", "R7", "R8"
	const a, links, c = "R9", "R10", "R11"
	name := n.function("outer"+t.String(), "outerArgs", tileA, b, tileC, lengths, chains, tiles, linkBytes, tileBytes)
	n.op("SUB $8, %s", lengths) // chains is one more than the index of a length
	all := consecutiveRegisters(0, 2*t.vectors*t.rows)
	conversion := fixedConversion{worst: 30, one: 31, temp: 24}
	n.loadFixedOne(conversion)
	n.loadAt("R0", outerWorst, conversion.worst)
	n.countDown(tiles, 1, func() {
		n.op("MOVD %s, %s", tileA, a)
		n.op("MOVD %d(R0), %s", outerB, b)
		n.op("MOVD %d(R0), %s", outerChains, chains)
		n.countDown(chains, 1, func() {
			n.clearRegisters(all...)
			n.op("MOVD (%s)(%s<<3), %s", lengths, chains, links)
			n.countDown(links, 1, func() {
				n.addOuterLink(t, a, b)
				n.op("ADD %s, %s", linkBytes, a)
			})
			n.op("MOVD %s, %s", tileC, c)
			for _, x := range all {
				n.addToFixed(conversion, x, c)
			}
		})
		n.op("MOVD %s, %s", c, tileC)
		n.op("ADD %s, %s", tileBytes, tileA)
	})
	n.op("FMOVQ F%d, %d(R0)", conversion.worst, outerWorst)
	n.op("RET")
	return name
}

// addOuterLink adds the outer product of a column at a and a row at b to a tile, and advances b. It reads no more than the
// column, which may end its array.
func (n *neon) addOuterLink(t tile, a, b string) {
	right := consecutiveRegisters(24, 2*t.vectors)
	n.loadNext(b, right...)
	sums := neonAccumulators(t)
	left := vreg(28)
	for row := 0; row < t.rows; left++ {
		count := min(t.rows-row, neonFloats)
		if count == 3 {
			count = 2
		}
		n.op("%s %d(%s), F%d", map[int]string{1: "FMOVS", 2: "FMOVD", 4: "FMOVQ"}[count], 4*row, a, left)
		for lane := range count {
			n.multiplyByLane(sums[row+lane], right, left, lane)
		}
		row += count
	}
}

// sparseProduct generates the kernel for SparseProductArgs{Rows, Groups, C, A, Keep, B, Start, Gain}, for a fixed number
// of column groups. It computes one row at a time, in as few passes as the registers allow.
func (n *neon) sparseProduct(groups int) {
	const c, a, keep, b, start, rowBytes, bits, unit = "R1", "R2", "R3", "R4", "R5", "R6", "R7", "R8"
	const factor, gain vreg = 30, 31
	fields := batchSets + 3*setSize
	right := consecutiveRegisters(24, 4)
	sums := consecutiveRegisters(0, groups*neonGroupRegisters)
	if len(sums) > 24 {
		sums = sums[:len(sums)/2]
	}
	n.function(fmt.Sprint("sparseProduct", groups), "SparseProductArgs")
	n.broadcastFields(fields+16, gain)
	n.op("MOVD %d(R0), %s", fields+8, start)
	n.op("MOVD $%d, %s", 4*groups*groupUnits, rowBytes)
	n.eachRow([]string{c, a, keep}, func() {
		n.op("MOVD %d(R0), %s", fields, b)
		for left := 0; left < 4*groups*groupUnits; left += len(sums) * neonBytes {
			n.loadAt(start, left, sums...)
			n.op("MOVWU (%s), %s", keep, bits)
			n.ifNotZero(bits, func() {
				link := n.newLabel("link")
				n.label(link)
				n.op("RBIT %s, %s", bits, unit)
				n.op("CLZ %s, %[1]s", unit)
				n.op("FMOVS (%s)(%s<<2), F%d", a, unit, factor)
				n.op("FMULS F%d, F%d", gain, factor)
				n.op("MADD %s, %s, %s, R16", rowBytes, b, unit)
				for k := 0; k < len(sums); k += len(right) {
					n.loadAt("R16", left+k*neonBytes, right...)
					n.multiplyByLane(sums[k:], right, factor, 0)
				}
				n.op("SUB $1, %s, R16", bits)
				n.op("ANDS R16, %s", bits)
				n.op("BNE %s", link)
			})
			n.storeNext(c, sums...)
		}
	})
	n.op("RET")
}

// burn generates the kernel for burnArgs{n}. It runs n rounds of 24 independent FMAs, to measure the peak throughput.
func (n *neon) burn() {
	n.function("burn", "burnArgs", "R1")
	n.clearRegisters(consecutiveRegisters(0, 26)...)
	n.countDown("R1", 1, func() {
		for _, sum := range consecutiveRegisters(0, 24) {
			n.emit("fmla", sum, 24, 25)
		}
	})
	n.op("RET")
}

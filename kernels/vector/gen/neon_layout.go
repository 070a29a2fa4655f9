package main

// packTiles generates the kernel for packTilesArgs{rows, n, dst, tile, whole, mask, restMask}. A whole piece has six
// floats.
func (n *neon) packTiles() {
	const rows, count, dst, tile, whole, restMask = "R1", "R2", "R3", "R4", "R5", "R6"
	const from, to, pieces = "R7", "R8", "R9"
	n.function("packTiles", "packTilesArgs", rows, count, dst, tile, whole)
	n.op("MOVD 48(R0), %s", restMask)
	n.op("SUB $8, %s", rows) // count is one more than the index of a row
	n.countDown(count, 1, func() {
		n.op("MOVD (%s)(%s<<3), %s", rows, count, from)
		n.op("MOVD %s, %s", dst, to)
		n.op("MOVD %s, %s", whole, pieces)
		n.forEach(pieces, 1, func() {
			n.loadNext(from, 0)
			n.op("FMOVD.P 8(%s), F1", from)
			n.op("FMOVQ F0, (%s)", to)
			n.op("FMOVD F1, 16(%s)", to)
			n.op("ADD %s, %s", tile, to)
		})
		for lane := range neonHeight {
			n.op("MOVWU %d(%s), R16", 4*lane, restMask)
			n.op("CBZ R16, next")
			n.op("MOVWU %d(%s), R16", 4*lane, from)
			n.op("MOVW R16, %d(%s)", 4*lane, to)
		}
		n.label("next")
		n.op("ADD $%d, %s", 4*neonHeight, dst)
	})
	n.op("RET")
}

// packPanel generates the kernel for packPanelArgs{rows, n, at, dst}.
func (n *neon) packPanel() {
	const rows, count, at, dst, from = "R1", "R2", "R3", "R4", "R5"
	n.function("packPanel", "packPanelArgs", rows, count, at, dst)
	row := consecutiveRegisters(0, neonPanelFloats/neonFloats)
	n.op("SUB $8, %s", rows) // count is one more than the index of a row
	n.countDown(count, 1, func() {
		n.op("MOVD (%s)(%s<<3), %s", rows, count, from)
		n.op("ADD %s, %s", at, from)
		n.loadAt(from, 0, row...)
		n.storeNext(dst, row...)
	})
	n.op("RET")
}

// transpose generates the kernel for transposeArgs{dst, dstRow, src, srcRow, n}, which transposes four rows of 4n floats.
func (n *neon) transpose() {
	const dst, dstRow, srcRow, count = "R5", "R6", "R7", "R8"
	rows := []string{"R1", "R2", "R3", "R4"}
	n.function("transpose", "transposeArgs", dst, dstRow, rows[0], srcRow, count)
	n.findRows(rows, srcRow)
	interleave := func(to, from vreg) { // two rounds transpose four registers
		for k := range vreg(2) {
			n.emit("zip1", to+2*k, from+k, from+k+2)
			n.emit("zip2", to+2*k+1, from+k, from+k+2)
		}
	}
	n.countDown(count, 1, func() {
		for k, row := range rows {
			n.loadNext(row, vreg(k))
		}
		interleave(4, 0)
		interleave(0, 4)
		for column := range neonFloats {
			n.op("FMOVQ F%d, (%s)", column, dst)
			n.op("ADD %s, %s", dstRow, dst)
		}
	})
	n.op("RET")
}

// findRows sets each pointer but the first to its predecessor plus the stride.
func (n *neon) findRows(pointers []string, stride string) {
	for k := 1; k < len(pointers); k++ {
		n.op("ADD %s, %s, %s", stride, pointers[k-1], pointers[k])
	}
}

// round generates dst = RoundBF16(src) for roundArgs{dst, src, n}, on 4n floats.
func (n *neon) round() {
	const dst, src, count = "R1", "R2", "R3"
	const x, y, one, half, upper vreg = 0, 1, 2, 3, 4
	n.function("round", "roundArgs", dst, src, count)
	n.pinFloats(bf16Least)
	n.loadConstant(one, allWords(1))
	n.loadConstant(half, allWords(0x7fff))
	n.loadConstant(upper, allWords(0xffff0000))
	n.countDown(count, 1, func() {
		n.loadNext(src, x)
		n.flushTiny(x, bf16Least, y)
		n.emit("ushr #16", y, x)
		n.emit("and", y, y, one)
		n.emit("add", y, y, half)
		n.emit("add", y, y, x)
		n.emit("fcmeq", x, x, x)
		n.emit("orn", y, y, x) // a NaN becomes all ones, which is still a NaN
		n.emit("and", y, y, upper)
		n.storeNext(dst, y)
	})
	n.op("RET")
}

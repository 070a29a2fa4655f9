package main

// packTiles generates the kernel for packTilesArgs{rows, n, dst, tile, whole, mask, restMask}. Its loads are masked,
// but its stores write whole registers.
func (a *assembler) packTiles() {
	a.function("packTiles", "packTilesArgs")
	a.load("R8", "R9", "DX", "R12", "R14", "SI", "DI")
	for k, mask := range []string{"SI", "DI"} {
		a.op("VMOVUPS (%s), %s", mask, a.v(1+k))
		if a.wide() {
			a.op("VPMOVD2M Z%d, K%[1]d", 1+k)
		}
	}
	move := func(mask, piece int) {
		if a.wide() {
			a.op("VMOVUPS.Z %d(SI), K%d, Z0", 4*a.height*piece, mask)
		} else {
			a.op("VMASKMOVPS %d(SI), Y%d, Y0", 4*a.height*piece, mask)
		}
		a.op("VMOVUPS %s, (DI)%s", a.v(0), []string{"", "(R12*1)"}[piece])
	}
	a.label("row")
	a.op("MOVQ -8(R8)(R9*8), SI")
	a.op("MOVQ DX, DI")
	a.op("MOVQ R14, CX")
	a.op("SUBQ $2, CX")
	a.op("JLT one")
	a.label("two")
	move(1, 0)
	move(1, 1)
	a.op("ADDQ $%d, SI", 8*a.height)
	a.op("LEAQ (DI)(R12*2), DI")
	a.op("SUBQ $2, CX")
	a.op("JGE two")
	a.label("one")
	a.op("ADDQ $2, CX")
	a.op("JZ rest")
	move(1, 0)
	move(2, 1)
	a.op("JMP next")
	a.label("rest")
	move(2, 0)
	a.label("next")
	a.op("ADDQ $%d, DX", 4*a.height)
	a.op("DECQ R9")
	a.op("JNZ row")
	a.end()
}

// transpose generates the kernel for transposeArgs{dst, dstRow, src, srcRow, n}, which transposes four rows of 8n
// floats. The AVX-512 path reuses the AVX2 kernel.
func (a *assembler) transpose() {
	if a.wide() {
		return
	}
	a.function("transpose", "transposeArgs")
	a.load("DI", "R8", "SI", "R9", "CX")
	a.op("LEAQ (R8)(R8*2), R10")
	a.op("LEAQ (R9)(R9*2), R11")
	a.label("loop")
	for k, row := range []string{"(SI)", "(SI)(R9*1)", "(SI)(R9*2)", "(SI)(R11*1)"} {
		a.op("VMOVUPS %s, Y%d", row, k)
	}
	for k := 0; k < 4; k += 2 {
		a.op("VUNPCKLPS Y%d, Y%d, Y%d", k+1, k, 4+k)
		a.op("VUNPCKHPS Y%d, Y%d, Y%d", k+1, k, 5+k)
	}
	a.op("LEAQ (DI)(R8*4), DX")
	for k, index := range []string{"", "(R8*1)", "(R8*2)", "(R10*1)"} { // column k in the lower half, k + 4 in the upper
		a.op("VSHUFPS $%#x, Y%d, Y%d, Y%d", []int{0x44, 0xee}[k%2], 6+k/2, 4+k/2, k)
		a.op("VMOVUPS X%d, (DI)%s", k, index)
		a.op("VEXTRACTF128 $1, Y%d, (DX)%s", k, index)
	}
	a.op("LEAQ (DX)(R8*4), DI")
	a.op("ADDQ $32, SI")
	a.op("DECQ CX")
	a.op("JNZ loop")
	a.end()
}

// addSums generates dst += src for addSumsArgs{dst, src, n}, on 8n int64 values. The AVX-512 path reuses the AVX2
// kernel.
func (a *assembler) addSums() {
	if a.wide() {
		return
	}
	a.function("addSums", "addSumsArgs")
	a.load("DI", "SI", "CX")
	a.label("loop")
	for k := range 2 {
		a.op("VMOVDQU %d(SI), Y%d", 32*k, k)
		a.op("VPADDQ %d(DI), Y%d, Y%d", 32*k, k, k)
		a.op("VMOVDQU Y%d, %d(DI)", k, 32*k)
	}
	a.op("ADDQ $64, SI")
	a.op("ADDQ $64, DI")
	a.op("DECQ CX")
	a.op("JNZ loop")
	a.end()
}

// packPanel generates the kernel for packPanelArgs{rows, n, at, dst}.
func (a *assembler) packPanel() {
	a.function("packPanel", "packPanelArgs")
	a.load("R8", "CX", "R9", "DI")
	a.label("row")
	a.op("MOVQ -8(R8)(CX*8), SI")
	for v := range 2 {
		a.op("VMOVUPS %d(SI)(R9*1), %s", v*a.bytes(), a.v(v))
		a.op("VMOVUPS %s, %d(DI)", a.v(v), v*a.bytes())
	}
	a.op("ADDQ $%d, DI", 2*a.bytes())
	a.op("DECQ CX")
	a.op("JNZ row")
	a.end()
}

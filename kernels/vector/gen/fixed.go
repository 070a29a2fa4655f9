package main

import "cohort/kernels"

// fixed generates dst += ToFixed(src) for fixedArgs{dst, src, n, worst}. n is the length of src, in units of half a
// register. worst receives the bits of the largest |src[i]|. The bits are compared as integers, so a NaN is always the
// largest.
func (a *assembler) fixed() {
	a.function("fixed", "fixedArgs")
	a.load("DI", "SI", "CX")
	if a.wide() {
		a.op("VBROADCASTSS %s, Y0", a.constant(kernels.FixedOne))
	} else {
		a.op("VBROADCASTSD %s, Y0", a.long("one30", 0x41d0000000000000))
		a.op("VBROADCASTSD %s, Y1", a.long("magic", 0x4338000000000000))
	}
	a.op("VBROADCASTSS %s, %s", a.word(0x7fffffff), a.half(3))
	a.op("VPXOR X2, X2, X2")
	a.op("SUBQ $2, CX")
	a.op("JLT one")
	a.label("loop")
	a.addFixed(0)
	a.addFixed(1)
	a.op("ADDQ $%d, SI", a.bytes())
	a.op("ADDQ $%d, DI", 2*a.bytes())
	a.op("SUBQ $2, CX")
	a.op("JGE loop")
	a.label("one")
	a.op("ADDQ $2, CX")
	a.op("JZ done")
	a.addFixed(0)
	a.label("done")
	if a.wide() {
		a.op("VEXTRACTI128 $1, Y2, X3")
		a.op("VPMAXUD X3, X2, X2")
	}
	a.op("VPSHUFD $0x4e, X2, X3")
	a.op("VPMAXUD X3, X2, X2")
	a.op("VPSHUFD $0xb1, X2, X3")
	a.op("VPMAXUD X3, X2, X2")
	a.op("VMOVD X2, BX")
	a.op("MOVQ BX, 24(AX)")
	a.end()
}

// addFixed converts the kth chunk of src, which is half a register long, to fixed point and adds it to dst. The scaling
// is by a power of two, so it is exact. AVX-512 then rounds to an integer in one instruction.
func (a *assembler) addFixed(k int) {
	x := a.half(4 + 4*k)
	y := a.half(5 + 4*k)
	z := a.v(6 + 4*k)
	a.op("VMOVUPS %d(SI), %s", k*a.bytes()/2, x)
	a.op("VANDPS %s, %s, %s", a.half(3), x, y)
	a.op("VPMAXUD %s, %s, %s", y, a.half(2), a.half(2))
	if a.wide() {
		a.op("VMULPS Y0, %s, %s", x, x)
		a.op("VCVTPS2QQ %s, %s", x, z)
	} else {
		a.op("VCVTPS2PD %s, %s", x, z)
		a.op("VFMADD213PD Y1, Y0, %s", z)
		a.op("VPSUBQ Y1, %s, %s", z, z)
	}
	a.op("VPADDQ %d(DI), %s, %s", k*a.bytes(), z, z)
	a.op("VMOVUPS %s, %d(DI)", z, k*a.bytes())
}

// mean generates dst = FromFixed(src, scale) for meanArgs{dst, src, n, scale, union}. n is the length of src, in
// registers of int64.
//
// For the range check, the kernel computes x = q + 2^52 − 1 for each entry q, and ORs x and x + 1 into union. Every |q|
// is below SumLimit = 2^52 if union has no bit set at position 53 or above.
func (a *assembler) mean() {
	a.function("mean", "meanArgs")
	a.load("DI", "SI", "CX")
	or := "VPOR"
	move := "VMOVDQU"
	if a.wide() {
		or = "VPORQ"
		move = "VMOVDQU64"
	} else { // AVX2 converts the two 32-bit halves separately; their sum is exact
		a.op("VBROADCASTSD %s, Y8", a.long("low", 0x4330000000000000))   // 2^52
		a.op("VBROADCASTSD %s, Y9", a.long("high", 0x4530000080000000))  // 2^84 + 2^63
		a.op("VBROADCASTSD %s, Y10", a.long("both", 0x4530000080100000)) // 2^84 + 2^63 + 2^52
	}
	a.op("VBROADCASTSD 24(AX), %s", a.v(0))
	a.op("VBROADCASTSD %s, %s", a.long("most", uint64(kernels.SumLimit-1)), a.v(1))
	a.op("VBROADCASTSD %s, %s", a.long("one", 1), a.v(3))
	a.op("VPXOR X2, X2, X2")
	a.op("TESTQ CX, CX")
	a.op("JZ done")
	a.label("loop")
	a.op("%s (SI), %s", move, a.v(5))
	a.op("VPADDQ %s, %s, %s", a.v(1), a.v(5), a.v(6))
	a.op("%s %s, %s, %s", or, a.v(6), a.v(2), a.v(2))
	a.op("VPADDQ %s, %s, %s", a.v(3), a.v(6), a.v(6))
	a.op("%s %s, %s, %s", or, a.v(6), a.v(2), a.v(2))
	if a.wide() {
		a.op("VCVTQQ2PD Z5, Z5")
		a.op("VMULPD Z0, Z5, Z5")
		a.op("VCVTPD2PS Z5, Y5")
	} else {
		a.op("VPBLENDD $0x55, Y5, Y8, Y6")
		a.op("VPSRLQ $32, Y5, Y5")
		a.op("VPXOR Y9, Y5, Y5")
		a.op("VSUBPD Y10, Y5, Y5")
		a.op("VADDPD Y6, Y5, Y5")
		a.op("VMULPD Y0, Y5, Y5")
		a.op("VCVTPD2PSY Y5, X5")
	}
	a.op("VMOVUPS %s, (DI)", a.half(5))
	a.op("ADDQ $%d, SI", a.bytes())
	a.op("ADDQ $%d, DI", a.bytes()/2)
	a.op("DECQ CX")
	a.op("JNZ loop")
	a.label("done")
	if a.wide() {
		a.op("VEXTRACTI64X4 $1, Z2, Y3")
		a.op("VPOR Y3, Y2, Y2")
	}
	a.op("VEXTRACTI128 $1, Y2, X3")
	a.op("VPOR X3, X2, X2")
	a.op("VPSHUFD $0x4e, X2, X3")
	a.op("VPOR X3, X2, X2")
	a.op("VMOVQ X2, BX")
	a.op("MOVQ BX, 32(AX)")
	a.end()
}

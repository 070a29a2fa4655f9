package main

import "fmt"

// gateRows returns the registers that point to the four gates of a row.
func gateRows() []string { return []string{"SI", "R8", "R9", "R10"} }

// gates computes the pointers to all four gates of a row from SI, the first gate, and DX, the stride between gates.
func (a *assembler) gates() {
	a.op("LEAQ (SI)(DX*1), R8")
	a.op("LEAQ (R8)(DX*1), R9")
	a.op("LEAQ (R9)(DX*1), R10")
}

// forward generates the kernel for ForwardArgs{z, stride, n, gates, before, c, tc, h}. The kernel first computes the
// gates and c of a row, and then tanh c and h. Each pass handles as many units at once as fit in the registers.
func (a *assembler) forward() {
	a.function("forward", "ForwardArgs")
	a.label("row")
	a.load("SI", "DX", "CX", "R14", "DI", "R11", "R12", "R13")
	a.op("LEAQ (DX)(DX*2), R10")
	a.eachUnrolled("gates", a.floats/8, a.forwardGates)
	a.op("MOVQ 16(AX), CX")
	a.op("ADDQ R10, R14")
	a.eachUnrolled("cells", 2, a.forwardCells)
	a.nextRow(8, []int{0, 3}, []int{4, 5, 6}, []int{7})
	a.end()
}

// forwardGates computes the gates and c for the given number of registers of units at offset BX.
func (a *assembler) forwardGates(vectors int) {
	const each = 14 // registers per vector: four gates and the scratch registers of their activations
	gate := func(base string, v, g int) string {
		return fmt.Sprintf("%d(%s)%s", v*a.bytes(), base, []string{"", "(DX*1)", "(DX*2)", "(R10*1)"}[g])
	}
	a.op("LEAQ (SI)(BX*1), R8")
	a.op("LEAQ (R14)(BX*1), R9")
	var all []activation
	for v := range vectors {
		r := each * v
		for g := range 4 {
			a.op("VMOVUPS %s, %s", gate("R8", v, g), a.v(r+g))
		}
		all = append(all, a.tanhOf(r+2, r+4), a.sigmoidOf(r, r+8), a.sigmoidOf(r+1, r+10), a.sigmoidOf(r+3, r+12))
	}
	a.activations(all...)
	for v := range vectors {
		r := each * v
		first := fmt.Sprintf("first%dof%d", v, vectors)
		for g := range 4 {
			a.op("VMOVUPS %s, %s", a.v(r+g), gate("R9", v, g))
		}
		a.op("VMULPS %s, %s, %[2]s", a.v(r+2), a.v(r))
		a.op("TESTQ DI, DI")
		a.op("JZ %s", first)
		a.op("VFMADD231PS %d(DI)(BX*1), %s, %s", v*a.bytes(), a.v(r+1), a.v(r))
		a.label(first)
		a.op("VMOVUPS %s, %d(R11)(BX*1)", a.v(r), v*a.bytes())
	}
}

// forwardCells computes tanh c and h for the given number of registers of units at offset BX. R14 points to gate o.
func (a *assembler) forwardCells(vectors int) {
	var all []activation
	for v := range vectors {
		a.op("VMOVUPS %d(R11)(BX*1), %s", v*a.bytes(), a.v(v))
		all = append(all, a.tanhOf(v, vectors+4*v))
	}
	a.activations(all...)
	for v := range vectors {
		a.op("VMOVUPS %s, %d(R12)(BX*1)", a.v(v), v*a.bytes())
		a.op("VMULPS %d(R14)(BX*1), %s, %[2]s", v*a.bytes(), a.v(v))
		a.op("VMOVUPS %s, %d(R13)(BX*1)", a.v(v), v*a.bytes())
	}
}

// nextRow generates the code that advances to the next row and jumps back, unless no rows remain. Fields of the argument
// struct are given by index. The first argument is the field More, which is followed by the row strides. Stride k is
// added to each non-nil pointer field in lists[k].
func (a *assembler) nextRow(field int, lists ...[]int) {
	a.op("MOVQ p+0(FP), AX")
	a.op("DECQ %d(AX)", 8*field)
	a.op("JLT end")
	for k, fields := range lists {
		a.op("MOVQ %d(AX), CX", 8*(field+1+k))
		for _, f := range fields {
			a.op("MOVQ %d(AX), BX", 8*f)
			a.op("TESTQ BX, BX")
			a.op("JZ nil%d", f)
			a.op("ADDQ CX, BX")
			a.op("MOVQ BX, %d(AX)", 8*f)
			a.label(fmt.Sprintf("nil%d", f))
		}
	}
	a.op("JMP row")
	a.label("end")
}

// backward generates the kernel for BackwardArgs{gates, stride, n, before, tc, head, after, carry}.
func (a *assembler) backward() {
	a.function("backward", "BackwardArgs")
	a.label("row")
	a.load("SI", "DX", "CX", "DI", "R11", "R12", "R13", "R15")
	a.gates()
	z := func(n int) string { return a.v(n) }
	a.broadcast(1, z(15))
	a.each(func() {
		for k, p := range gateRows() {
			a.op("VMOVUPS (%s)(BX*1), %s", p, z(k)) // the gates i, f, g, o
		}
		a.op("VMOVUPS (R11)(BX*1), %s", z(4)) // tanh c
		a.op("VMOVUPS (R12)(BX*1), %s", z(5)) // dh: the head's part
		a.op("VXORPS %s, %s, %s", z(6), z(6), z(6))
		a.op("TESTQ R13, R13")
		a.op("JZ last")
		a.op("VADDPS (R13)(BX*1), %s, %s", z(5), z(5)) // plus the next step's part
		a.op("VMOVUPS (R15)(BX*1), %s", z(6))          // the next step's dc·f
		a.label("last")
		a.op("VMOVAPS %s, %s", z(15), z(7))
		a.op("VFNMADD231PS %s, %s, %s", z(4), z(4), z(7))
		a.op("VMULPS %s, %s, %s", z(3), z(5), z(8))
		a.op("VFMADD231PS %s, %s, %s", z(7), z(8), z(6)) // dc
		slope := func(k int) {
			a.op("VMOVAPS %s, %s", z(k), z(10))
			a.op("VFNMADD231PS %s, %s, %s", z(k), z(k), z(10))
		}
		a.op("VMULPS %s, %s, %s", z(4), z(5), z(9))
		slope(3)
		a.op("VMULPS %s, %s, %s", z(10), z(9), z(9)) // gradient of gate o
		a.op("VMULPS %s, %s, %s", z(2), z(6), z(11))
		slope(0)
		a.op("VMULPS %s, %s, %s", z(10), z(11), z(11)) // gradient of gate i
		a.op("VXORPS %s, %s, %s", z(12), z(12), z(12))
		a.op("TESTQ DI, DI")
		a.op("JZ first")
		a.op("VMULPS (DI)(BX*1), %s, %s", z(6), z(12))
		slope(1)
		a.op("VMULPS %s, %s, %s", z(10), z(12), z(12)) // gradient of gate f
		a.label("first")
		a.op("VMULPS %s, %s, %s", z(0), z(6), z(13))
		a.op("VMOVAPS %s, %s", z(15), z(10))
		a.op("VFNMADD231PS %s, %s, %s", z(2), z(2), z(10))
		a.op("VMULPS %s, %s, %s", z(10), z(13), z(13)) // gradient of gate g
		a.op("VMULPS %s, %s, %s", z(1), z(6), z(6))
		a.op("VMOVUPS %s, (R15)(BX*1)", z(6))
		for k, p := range gateRows() {
			a.op("VMOVUPS %s, (%s)(BX*1)", z([]int{11, 12, 13, 9}[k]), p)
		}
	})
	a.nextRow(8, []int{0}, []int{3, 4, 5, 6, 7})
	a.end()
}

// activate generates a test-only kernel for activateArgs{x, n, tanh}, which applies sigmoid or tanh in place.
func (a *assembler) activate() {
	a.function("activate", "activateArgs")
	a.load("SI", "CX", "DX")
	a.each(func() {
		a.op("VMOVUPS (SI)(BX*1), %s", a.v(0))
		a.op("TESTQ DX, DX")
		a.op("JNZ tanh")
		a.activations(a.sigmoidOf(0, 1))
		a.op("JMP put")
		a.label("tanh")
		a.activations(a.tanhOf(0, 1))
		a.label("put")
		a.op("VMOVUPS %s, (SI)(BX*1)", a.v(0))
	})
	a.end()
}

// scale generates the kernel for ScaleArgs{dst, src, n, keep, factor, gain}. It sets dst = (src·factor)·gain where the
// bit of keep is set, and +0 elsewhere. If keep is nil, dst = src·factor.
func (a *assembler) scale() {
	a.function("scale", "ScaleArgs")
	a.load("DI", "SI", "CX", "R8")
	a.op("VBROADCASTSS 32(AX), %s", a.v(14))
	a.op("VBROADCASTSS 36(AX), %s", a.v(15))
	if !a.wide() {
		a.op("VMOVDQU %s, Y13", a.long("bits", 0x0000000200000001, 0x0000000800000004, 0x0000002000000010, 0x0000008000000040))
	}
	a.each(func() {
		a.op("VMULPS (SI)(BX*1), %s, %s", a.v(14), a.v(0))
		a.op("TESTQ R8, R8")
		a.op("JZ put")
		if a.wide() {
			a.op("KMOVW (R8), K1")
			a.op("VMULPS.Z %s, %s, K1, %s", a.v(15), a.v(0), a.v(0))
		} else {
			a.op("VPBROADCASTB (R8), Y1")
			a.op("VPAND Y13, Y1, Y1")
			a.op("VPCMPEQD Y13, Y1, Y1")
			a.op("VMULPS Y15, Y0, Y0")
			a.op("VANDPS Y1, Y0, Y0")
		}
		a.op("ADDQ $%d, R8", a.floats/8)
		a.label("put")
		a.op("VMOVUPS %s, (DI)(BX*1)", a.v(0))
	})
	a.end()
}

// add generates Dst = A + B for AddArgs{Dst, A, B, N}.
func (a *assembler) add() {
	a.function("add", "AddArgs")
	a.load("DI", "SI", "R8", "CX")
	a.each(func() {
		a.op("VMOVUPS (SI)(BX*1), %s", a.v(0))
		a.op("VADDPS (R8)(BX*1), %s, %s", a.v(0), a.v(0))
		a.op("VMOVUPS %s, (DI)(BX*1)", a.v(0))
	})
	a.end()
}

// positive generates the kernel for PositiveArgs{Keep, Src, N}, which clears the Keep bits of entries that are 0 or
// below.
func (a *assembler) positive() {
	a.function("positive", "PositiveArgs")
	a.load("DI", "SI", "CX")
	a.op("VXORPS %s, %s, %s", a.v(1), a.v(1), a.v(1))
	a.each(func() {
		a.op("VMOVUPS (SI)(BX*1), %s", a.v(0))
		if a.wide() {
			a.op("VCMPPS $6, Z1, Z0, K1") // not less than or equal
			a.op("KMOVW K1, R8")
			a.op("ANDW R8, (DI)")
		} else {
			a.op("VCMPPS $6, Y1, Y0, Y0")
			a.op("VMOVMSKPS Y0, R8")
			a.op("ANDB R8, (DI)")
		}
		a.op("ADDQ $%d, DI", a.floats/8)
	})
	a.end()
}

// dot generates the kernel for dotArgs{a, b, n, out}, a dot product of 8n floats. It keeps 16 partial sums in two
// registers. The AVX-512 path reuses the AVX2 kernel.
func (a *assembler) dot() {
	if a.wide() {
		return
	}
	a.function("dot", "dotArgs")
	a.load("SI", "DI", "CX")
	a.op("VXORPS Y0, Y0, Y0")
	a.op("VXORPS Y1, Y1, Y1")
	a.label("loop")
	a.op("CMPQ CX, $2")
	a.op("JLT rest")
	for k := range 2 {
		a.op("VMOVUPS %d(SI), Y2", 32*k)
		a.op("VFMADD231PS %d(DI), Y2, Y%d", 32*k, k)
	}
	a.op("ADDQ $64, SI")
	a.op("ADDQ $64, DI")
	a.op("SUBQ $2, CX")
	a.op("JMP loop")
	a.label("rest")
	a.op("TESTQ CX, CX")
	a.op("JZ done")
	a.op("VMOVUPS (SI), Y2")
	a.op("VFMADD231PS (DI), Y2, Y0")
	a.label("done")
	a.addLanes()
	a.op("VMOVSS X0, 24(AX)")
	a.end()
}

// addLanes sets X0 to the sum of the 16 lanes of Y0 and Y1, which it adds up pairwise.
func (a *assembler) addLanes() {
	a.op("VADDPS Y1, Y0, Y0")
	a.op("VEXTRACTF128 $1, Y0, X1")
	a.op("VADDPS X1, X0, X0")
	a.op("VMOVHLPS X0, X0, X1")
	a.op("VADDPS X1, X0, X0")
	a.op("VMOVSHDUP X0, X1")
	a.op("VADDSS X1, X0, X0")
}

// Moments below these magnitudes become +0.
const leastMoment1, leastMoment2 = 0x1p-100, 0x1p-120

// adam generates the kernel for adamArgs{theta, m, v, grad, n, s}; see "Clip, Adam" in kernels/DESIGN.md. Divisions and
// memory limit its speed, so wider registers would not help, and the AVX-512 path reuses the AVX2 kernel.
func (a *assembler) adam() {
	if a.wide() {
		return
	}
	a.function("adam", "adamArgs")
	a.load("DI", "SI", "R8", "R9", "CX")
	a.adamScalars(40)
	a.each(func() {
		a.op("VMOVUPS (R9)(BX*1), Y0")
		a.adamStep("(DI)(BX*1)", "(SI)(BX*1)", "(R8)(BX*1)")
	})
	a.end()
}

// adamRows generates the kernel for AdamRowsArgs{Rows, Groups, Theta, M, V, Grad, AdamScalars, Pull}. The AVX-512 path
// reuses the AVX2 kernel.
func (a *assembler) adamRows() {
	if a.wide() {
		return
	}
	scalars := batchSets + 4*setSize
	a.batch("adamRows", "AdamRowsArgs", []string{"DI", "SI", "DX", "BX"}, func() {
		a.adamScalars(scalars)
		a.op("VBROADCASTSS %d(AX), Y7", scalars+32)
	}, func() { a.prefetchRows(4*groupUnits, batchSets, batchSets+setSize, batchSets+2*setSize) }, func() {
		for v := range a.vectors() {
			at := v * a.bytes()
			a.op("VMOVUPS %d(BX), Y0", at)
			a.op("VFMADD231PS %d(DI), Y7, Y0", at)
			a.adamStep(fmt.Sprintf("%d(DI)", at), fmt.Sprintf("%d(SI)", at), fmt.Sprintf("%d(DX)", at))
		}
		a.skip("DI", "SI", "DX", "BX")
	})
	a.end()
}

// adamScalars broadcasts the AdamScalars at the given offset into Y8 to Y15: β1, 1−β1, β2, 1−β2, −a, r, ε and −decay.
func (a *assembler) adamScalars(at int) {
	for k := range 8 {
		a.op("VBROADCASTSS %d(AX), Y%d", at+4*k, 8+k)
	}
}

// adamStep updates one register of parameters and their moments in memory, using the gradient in Y0.
func (a *assembler) adamStep(theta, m, v string) {
	a.op("VMOVUPS %s, Y2", m) // load before any store, because the three addresses often share their low bits (4K aliasing)
	a.op("VMOVUPS %s, Y3", v)
	a.op("VMOVUPS %s, Y4", theta)
	a.op("VMULPS Y0, Y9, Y1")
	a.op("VFMADD231PS Y2, Y8, Y1") // the new m
	a.flush("Y1", leastMoment1, true)
	a.op("VMOVUPS Y1, %s", m)
	a.op("VMULPS Y0, Y11, Y2")
	a.op("VMULPS Y0, Y2, Y2")
	a.op("VFMADD231PS Y3, Y10, Y2") // the new v
	a.flush("Y2", leastMoment2, false)
	a.op("VMOVUPS Y2, %s", v)
	a.op("VSQRTPS Y2, Y2")
	a.op("VMULPS Y13, Y2, Y2")
	a.op("VADDPS Y14, Y2, Y2")
	a.op("VDIVPS Y2, Y1, Y1")
	a.op("VFMADD231PS Y4, Y15, Y4")
	a.op("VFMADD231PS Y1, Y12, Y4")
	a.op("VMOVUPS Y4, %s", theta)
}

// flush sets the entries of y whose magnitude is below the threshold to +0. NaN is unchanged.
func (a *assembler) flush(y string, threshold float32, signed bool) {
	mag := y
	if signed {
		a.op("VANDPS %s, %s, Y5", a.vector(magnitude), y)
		mag = "Y5"
	}
	a.op("VCMPPS $5, %s, %s, Y5", a.vector(threshold), mag) // not less than
	a.op("VANDPS %s, Y5, %s", y, y)
}

// half returns the name of the lower half of a register.
func (a *assembler) half(n int) string {
	return fmt.Sprintf("%s%d", map[bool]string{true: "Y", false: "X"}[a.wide()], n)
}

// burn generates the kernel for burnArgs{n}. It runs n rounds of independent FMAs, to measure the peak throughput.
func (a *assembler) burn() {
	a.function("burn", "burnArgs")
	a.load("CX")
	for n := range 14 {
		a.broadcast(0, a.v(n))
	}
	a.label("loop")
	for n := range 12 {
		a.op("VFMADD231PS %s, %s, %s", a.v(12), a.v(13), a.v(n))
	}
	a.op("DECQ CX")
	a.op("JNZ loop")
	a.end()
}

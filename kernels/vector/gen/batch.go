package main

import (
	"fmt"

	"cohort/kernels"
)

// groupUnits equals vector.GroupUnits, the number of units that the batch kernels process at a time.
const groupUnits = 32

// Byte offsets and size of a RowSet, and byte offsets of the fields that all batch arguments start with.
const (
	setStride = 8
	setIndex  = 16
	setSize   = 24

	batchRows   = 0
	batchGroups = 8
	batchSets   = 16
)

// vectors returns how many registers a group fills.
func (a *assembler) vectors() int { return groupUnits / a.floats }

// batch generates a function whose arguments start with Rows, Groups and a list of RowSets. For each row, the function
// loads the row's address in each set into the corresponding register in rows. Three callbacks generate the rest:
// prepare runs once, begin runs once per row, and the last callback runs once per group of units and must advance the
// pointers.
func (a *assembler) batch(name, args string, rows []string, prepare, begin, each func()) {
	a.function(name, args)
	prepare()
	a.op("XORQ R8, R8")
	a.label("row")
	for k, r := range rows {
		a.rowOf(batchSets+k*setSize, r)
	}
	begin()
	a.op("MOVQ %d(AX), CX", batchGroups)
	a.label("group")
	each()
	a.op("DECQ CX")
	a.op("JNZ group")
	a.op("INCQ R8")
	a.op("CMPQ R8, %d(AX)", batchRows)
	a.op("JLT row")
}

// rowOf loads the address of a RowSet's current row, whose index is in R8, into a register. The argument set is the
// RowSet's byte offset in the argument struct.
func (a *assembler) rowOf(set int, register string) {
	a.op("MOVQ %d(AX), R15", set+setIndex)
	a.op("MOVLQSX (R15)(R8*4), %s", register)
	a.op("IMULQ %d(AX), %s", set+setStride, register)
	a.op("ADDQ %d(AX), %s", set, register)
}

// rowsAhead is the prefetch distance in rows.
const rowsAhead = 20

// prefetchRows prefetches the first bytes of an upcoming row in each of the sets, stopping at the first set without an
// Index. The hardware prefetcher cannot predict accesses to the rows of large tables.
func (a *assembler) prefetchRows(bytes int, sets ...int) {
	a.op("ADDQ $%d, R8", rowsAhead)
	a.op("CMPQ R8, %d(AX)", batchRows)
	a.op("JGE fetched")
	for _, set := range sets {
		a.op("CMPQ %d(AX), $0", set+setIndex)
		a.op("JZ fetched")
		a.rowOf(set, "R12")
		for at := 0; at < bytes; at += 64 {
			a.op("PREFETCHT0 %d(R12)", at)
		}
	}
	a.label("fetched")
	a.op("SUBQ $%d, R8", rowsAhead)
}

// skip advances the registers by one group of floats.
func (a *assembler) skip(registers ...string) {
	for _, r := range registers {
		a.op("ADDQ $%d, %s", 4*groupUnits, r)
	}
}

// sumRows generates Dst = (A + B) + C for SumRowsArgs{Rows, Groups, Dst, A, B, C}.
func (a *assembler) sumRows() {
	a.batch("sumRows", "SumRowsArgs", []string{"DI", "SI", "DX", "BX"}, func() {}, func() { a.prefetchRows(4*groupUnits, batchSets+2*setSize) }, func() {
		for v := range a.vectors() {
			a.op("VMOVUPS %d(SI), %s", v*a.bytes(), a.v(v))
			a.op("VADDPS %d(DX), %s, %s", v*a.bytes(), a.v(v), a.v(v))
			a.op("VADDPS %d(BX), %s, %s", v*a.bytes(), a.v(v), a.v(v))
			a.op("VMOVUPS %s, %d(DI)", a.v(v), v*a.bytes())
		}
		a.skip("SI", "DX", "BX", "DI")
	})
	a.end()
}

// dropRows generates the kernel for DropRowsArgs{Rows, Groups, Dst, Src, Keep, Factor, Gain}. The result is
// (Src·Factor)·Gain where the bit of Keep is set, and +0 elsewhere. It is added to Dst if add is true, and stored in
// Dst otherwise.
func (a *assembler) dropRows(name string, add bool) {
	const factor, gain, bits = 14, 15, 10
	fields := batchSets + 3*setSize
	a.batch(name, "DropRowsArgs", []string{"DI", "SI", "DX"}, func() {
		a.op("VBROADCASTSS %d(AX), %s", fields+8, a.v(gain))
		a.broadcast(1, a.v(factor))
		a.op("MOVQ %d(AX), R9", fields)
		a.loadBits(bits)
	}, func() {
		a.op("TESTQ R9, R9")
		a.op("JZ same")
		a.op("VBROADCASTSS (R9)(R8*4), %s", a.v(factor))
		a.label("same")
	}, func() {
		if !a.wide() {
			a.op("VPBROADCASTD (DX), Y9")
		}
		for v := range a.vectors() {
			a.op("VMULPS %d(SI), %s, %s", v*a.bytes(), a.v(factor), a.v(v))
			if a.wide() {
				a.op("KMOVW %d(DX), K1", 2*v)
				a.op("VMULPS.Z %s, %s, K1, %s", a.v(gain), a.v(v), a.v(v))
			} else {
				a.op("VMULPS %s, %s, %s", a.v(gain), a.v(v), a.v(v))
				a.op("VPAND %s, Y9, Y8", a.v(bits+v))
				a.op("VPCMPEQD %s, Y8, Y8", a.v(bits+v))
				a.op("VANDPS Y8, %s, %s", a.v(v), a.v(v))
			}
			if add {
				a.op("VADDPS %d(DI), %s, %s", v*a.bytes(), a.v(v), a.v(v))
			}
			a.op("VMOVUPS %s, %d(DI)", a.v(v), v*a.bytes())
		}
		a.op("ADDQ $%d, DX", groupUnits/8)
		a.skip("SI", "DI")
	})
	a.end()
}

// loadBits loads the AVX2 constants that test one dropout bit per lane: unit u of a group gets 1<<u. They go into
// consecutive registers, starting at the given number. It does nothing for AVX-512, which has mask registers.
func (a *assembler) loadBits(from int) {
	for v := 0; v < a.vectors() && !a.wide(); v++ {
		var words []uint64
		for k := v * a.floats; k < (v+1)*a.floats; k += 2 {
			words = append(words, uint64(1)<<k|uint64(1)<<(k+1+32))
		}
		a.op("VMOVDQU %s, %s", a.long(fmt.Sprintf("bits%d", v), words...), a.v(from+v))
	}
}

// positiveRows generates the kernel for PositiveRowsArgs{Rows, Groups, Keep, Src}, which clears the Keep bits of
// entries that are 0 or below.
func (a *assembler) positiveRows() {
	a.batch("positiveRows", "PositiveRowsArgs", []string{"DI", "SI"}, func() {
		a.op("VXORPS %s, %s, %s", a.v(15), a.v(15), a.v(15))
	}, func() {}, func() {
		for v := range a.vectors() {
			a.op("VMOVUPS %d(SI), %s", v*a.bytes(), a.v(v))
			if a.wide() { // not less than or equal
				a.op("VCMPPS $6, %s, %s, K1", a.v(15), a.v(v))
				a.op("KMOVW K1, R9")
				a.op("ANDW R9, %d(DI)", 2*v)
				continue
			}
			a.op("VCMPPS $6, %s, %s, %s", a.v(15), a.v(v), a.v(v))
			a.op("VMOVMSKPS %s, R9", a.v(v))
			a.op("ANDB R9, %d(DI)", v)
		}
		a.op("ADDQ $%d, DI", groupUnits/8)
		a.skip("SI")
	})
	a.end()
}

// dotRows generates the kernel for DotRowsArgs{Rows, Groups, A, B, Dst}, which sums each row over 16 lanes, like dot.
// The AVX-512 path reuses the AVX2 kernel.
func (a *assembler) dotRows() {
	if a.wide() {
		return
	}
	a.batch("dotRows", "DotRowsArgs", []string{"SI", "DI"}, func() {
		a.op("MOVQ %d(AX), DX", batchSets+2*setSize)
	}, func() {
		a.op("VXORPS Y0, Y0, Y0")
		a.op("VXORPS Y1, Y1, Y1")
	}, func() {
		for v := range a.vectors() {
			a.op("VMOVUPS %d(SI), Y2", v*a.bytes())
			a.op("VFMADD231PS %d(DI), Y2, Y%d", v*a.bytes(), v%2)
		}
		a.skip("SI", "DI")
		a.op("CMPQ CX, $1")
		a.op("JG more")
		a.addLanes()
		a.op("VMOVSS X0, (DX)(R8*4)")
		a.label("more")
	})
	a.end()
}

// fixRows generates the kernel for FixRowsArgs{Rows, Groups, Src, To, worst}. The kernel converts each row to fixed
// point and adds it to the corresponding row of every set in To. It skips sets without an Index, and negative indices.
func (a *assembler) fixRows() {
	const targets, worst = 3, 15
	to := batchSets + setSize
	halves := 2 * a.vectors()
	a.batch("fixRows", "FixRowsArgs", []string{"SI"}, func() {
		a.op("VPXOR X%d, X%d, X%d", worst, worst, worst)
		if a.wide() {
			a.op("VBROADCASTSS %s, %s", a.constant(kernels.FixedOne), a.v(worst-1))
			a.op("VBROADCASTSS %s, %s", a.word(0x7fffffff), a.v(worst-2))
			return
		}
		a.op("VBROADCASTSD %s, %s", a.long("one30", 0x41d0000000000000), a.v(worst-1))
		a.op("VBROADCASTSD %s, %s", a.long("magic", 0x4338000000000000), a.v(worst-2))
	}, func() {
		a.prefetchRows(8*groupUnits, to+setSize)
		for k, r := range []string{"R9", "R10", "R11"} {
			set := to + k*setSize
			a.op("XORQ %s, %s", r, r)
			a.op("MOVQ %d(AX), R15", set+setIndex)
			a.op("TESTQ R15, R15")
			a.op("JZ none%d", k)
			a.op("MOVLQSX (R15)(R8*4), R12")
			a.op("TESTQ R12, R12")
			a.op("JLT none%d", k)
			a.op("IMULQ %d(AX), R12", set+setStride)
			a.op("ADDQ %d(AX), R12", set)
			a.op("MOVQ R12, %s", r)
			a.label(fmt.Sprintf("none%d", k))
		}
	}, func() {
		for k := range halves {
			a.convert(k, worst)
		}
		for k, r := range []string{"R9", "R10", "R11"}[:targets] {
			a.op("TESTQ %s, %s", r, r)
			a.op("JZ done%d", k)
			for v := range halves {
				a.op("VPADDQ %d(%s), %s, %s", v*a.bytes(), r, a.v(v), a.v(halves))
				a.op("VMOVUPS %s, %d(%s)", a.v(halves), v*a.bytes(), r)
			}
			a.op("ADDQ $%d, %s", 8*groupUnits, r)
			a.label(fmt.Sprintf("done%d", k))
		}
		a.skip("SI")
	})
	a.op("VMOVUPS %s, %d(AX)", a.v(worst), to+targets*setSize)
	a.end()
}

// convert generates the conversion of floats at SI to fixed point. It reads the kth chunk of half a register, writes
// the result to register k, and tracks the largest magnitude in the register numbered worst.
func (a *assembler) convert(k, worst int) {
	x, y := a.half(k), a.half(12)
	a.op("VMOVUPS %d(SI), %s", k*a.bytes()/2, x)
	if a.wide() {
		a.op("VANDPS %s, %s, %s", a.half(worst-2), x, y)
		a.op("VPMAXUD %s, %s, %s", y, a.half(worst), a.half(worst))
		a.op("VMULPS %s, %s, %s", a.half(worst-1), x, x)
		a.op("VCVTPS2QQ %s, %s", x, a.v(k))
		return
	}
	a.op("VANDPS %s, %s, %s", a.long("magnitude", 0x7fffffff7fffffff, 0x7fffffff7fffffff, 0x7fffffff7fffffff, 0x7fffffff7fffffff), x, y)
	a.op("VPMAXUD %s, %s, %s", y, a.half(worst), a.half(worst))
	a.op("VCVTPS2PD %s, %s", x, a.v(k))
	a.op("VFMADD213PD %s, %s, %s", a.v(worst-2), a.v(worst-1), a.v(k))
	a.op("VPSUBQ %s, %s, %s", a.v(worst-2), a.v(k), a.v(k))
}

// addSumRows generates Dst += Src for AddSumRowsArgs{Rows, Groups, Dst, Src}, in groups of 16 int64. The AVX-512 path
// reuses the AVX2 kernel.
func (a *assembler) addSumRows() {
	if a.wide() {
		return
	}
	a.batch("addSumRows", "AddSumRowsArgs", []string{"DI", "SI"}, func() {}, func() {}, func() {
		for v := range a.vectors() {
			a.op("VMOVDQU %d(SI), Y%d", 32*v, v)
			a.op("VPADDQ %d(DI), Y%d, Y%[2]d", 32*v, v)
			a.op("VMOVDQU Y%d, %d(DI)", v, 32*v)
		}
		a.skip("SI", "DI")
	})
	a.end()
}

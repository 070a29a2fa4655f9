package main

import "fmt"

// sparseProduct generates the kernel for SparseProductArgs{Rows, Groups, C, A, Keep, B, Start, Gain}, for a fixed
// number of column groups. It computes one row at a time, in as few passes as the registers allow. Every FMA reads B
// from memory.
func (a *assembler) sparseProduct(groups int) {
	const factor, gain = 14, 15
	fields := batchSets + 3*setSize
	vectors := groups * a.vectors()
	if vectors > factor {
		vectors /= 2
	}
	a.function(fmt.Sprintf("sparseProduct%d", groups), "SparseProductArgs")
	a.op("MOVQ %d(AX), R10", fields)
	a.op("MOVQ %d(AX), R11", fields+8)
	a.op("VBROADCASTSS %d(AX), %s", fields+16, a.v(gain))
	a.op("XORQ R8, R8")
	a.label("row")
	for k, r := range []string{"DI", "SI", "DX"} {
		a.rowOf(batchSets+k*setSize, r)
	}
	for left := 0; left < 4*groups*groupUnits; left += vectors * a.bytes() {
		for v := range vectors {
			a.op("VMOVUPS %d(R11), %s", left+v*a.bytes(), a.v(v))
		}
		a.op("MOVL (DX), CX")
		a.op("TESTQ CX, CX")
		a.op("JZ store%d", left)
		a.label(fmt.Sprintf("link%d", left))
		a.op("TZCNTQ CX, BX")
		a.op("VBROADCASTSS (SI)(BX*4), %s", a.v(factor))
		a.op("VMULPS %s, %s, %[2]s", a.v(gain), a.v(factor))
		a.op("IMULQ $%d, BX", 4*groups*groupUnits)
		a.op("ADDQ R10, BX")
		for v := range vectors {
			a.op("VFMADD231PS %d(BX), %s, %s", left+v*a.bytes(), a.v(factor), a.v(v))
		}
		a.op("BLSRQ CX, CX")
		a.op("JNZ link%d", left)
		a.label(fmt.Sprintf("store%d", left))
		for v := range vectors {
			a.op("VMOVUPS %s, %d(DI)", a.v(v), left+v*a.bytes())
		}
	}
	a.op("INCQ R8")
	a.op("CMPQ R8, %d(AX)", batchRows)
	a.op("JLT row")
	a.end()
}

package main

import (
	"fmt"
	"strings"
)

// Byte offsets of the fields of ProductArgs.
const (
	productA = 8 * iota
	productARow
	productB
	productBPanel
	productC
	productCRow
	productK
	productStart
	productAt
	productAdd
	productAhead
	productFetches
	productRounds
)

// unrollFactor is the unroll factor of the loop over a dot product's terms. Each term is called a link, and the whole
// sum a chain.
const unrollFactor = 4

// tile is the block of a product that is held in registers, measured in rows and vectors. A panel is two vectors wide.
type tile struct{ rows, vectors int }

// kernelName returns the name of a kernel or kernel table, prefixed with Pair for the bf16 variant.
func (a *assembler) kernelName(kind string) string {
	if a.pairs {
		return "Pair" + kind
	}
	return kind
}

func (t tile) String() string { return fmt.Sprintf("%dx%d", t.rows, t.vectors) }

// tiles returns the tiles with the given number of rows: half a panel wide, one panel wide and, if there are enough
// registers, two panels wide. Tiles with few rows need that width to have enough accumulators to hide the FMA latency.
func (i isa) tiles(rows int) []tile {
	all := []tile{{rows, 1}, {rows, 2}}
	if 2*rows <= i.height {
		all = append(all, tile{rows, 4})
	}
	return all
}

// products generates the product and outer-product kernels for each tile height, and their tables.
func (a *assembler) products() {
	var products, outers strings.Builder
	for rows := 1; rows <= a.height; rows++ {
		products.WriteString("{")
		for _, t := range a.tiles(rows) {
			products.WriteString(a.product(t) + ",")
		}
		products.WriteString("},\n")
		outers.WriteString(a.outer(tile{rows, 2}) + ",\n")
	}
	a.table(a.kernelName("Products"), "productKernels", products.String())
	a.table(a.kernelName("Outers"), "outerKernels", outers.String())
}

// product generates a kernel for ProductArgs and returns its name. The kernel computes ProductArgs.rounds tiles of C
// from left to right. Each entry is the sum over k of A[row][k]·B[k][column].
func (a *assembler) product(t tile) string {
	name := a.function(a.kernelName("Product")+t.String(), "ProductArgs")
	a.op("MOVQ %d(AX), R13", productAt)
	a.op("MOVQ %d(AX), R8", productARow)
	a.op("MOVQ %d(AX), R11", productB)
	a.op("MOVQ %d(AX), DX", productC)
	a.op("MOVQ %d(AX), R14", productFetches)
	a.label("tile")
	a.startChains(t)
	a.op("MOVQ R11, BX")
	a.op("MOVQ %d(AX), R15", productBPanel)
	for range max(t.vectors/2, 1) {
		a.op("ADDQ R15, R11")
	}
	// Each pointer into A serves three rows.
	pointers := []string{"SI", "DI", "R9", "R10"}[:(t.rows+2)/3]
	a.op("MOVQ %d(AX), SI", productA)
	for k := 1; k < len(pointers); k++ {
		a.op("LEAQ (%s)(R8*2), %s", pointers[k-1], pointers[k])
		a.op("ADDQ R8, %s", pointers[k])
	}
	step := min(t.vectors, 2) * a.bytes()
	a.op("MOVQ %d(AX), CX", productK)
	a.chains(t, operands{
		left: func(k, r int) (string, bool) {
			return fmt.Sprintf("%d(%s)%s", 4*k, pointers[r/3], []string{"", "(R8*1)", "(R8*2)"}[r%3]), r%3 == 0
		},
		right: func(k, v int) string {
			return fmt.Sprintf("%d(BX)%s", k*step+v%2*a.bytes(), []string{"", "(R15*1)"}[v/2])
		},
		next: func() {},
		advance: func(links int) {
			for _, p := range pointers {
				a.op("ADDQ $%d, %s", 4*links, p)
			}
			a.op("ADDQ $%d, BX", step*links)
		},
		prefetch: func() {
			for at := 0; at < unrollFactor*step && t.rows > 6; at += 64 { // the hardware prefetcher cannot keep up with tall tiles
				a.op("PREFETCHT0 %d(BX)", 1024+at)
			}
			a.prefetchLines(func() {
				a.op("MOVQ %d(AX), R12", productAhead)
				a.op("ADDQ $128, %d(AX)", productAhead)
			})
		},
	})
	a.storeChains(t)
	a.op("ADDQ $%d, R13", t.vectors*a.bytes())
	a.op("ADDQ $%d, DX", t.vectors*a.bytes())
	a.op("DECQ %d(AX)", productRounds)
	a.op("JNZ tile")
	a.op("MOVQ R14, %d(AX)", productFetches)
	a.end()
	return name
}

// startChains loads the accumulators from the rows of Start at offset R13, or sets them to +0 if Start is nil.
func (a *assembler) startChains(t tile) {
	a.op("MOVQ %d(AX), CX", productStart)
	a.op("TESTQ CX, CX")
	a.op("JZ zero")
	for r := range t.rows {
		a.op("MOVQ %d(CX), R15", 8*r)
		for v := range t.vectors {
			a.op("VMOVUPS %d(R15)(R13*1), %s", v*a.bytes(), a.accumulator(t, r, v))
		}
	}
	a.op("JMP start")
	a.label("zero")
	a.clearTile(t)
	a.label("start")
}

// storeChains writes the accumulators to C at DX, or adds them to it.
func (a *assembler) storeChains(t tile) {
	eachEntry := func(format string) {
		a.op("MOVQ DX, CX")
		for r := range t.rows {
			for v := range t.vectors {
				a.op(format, v*a.bytes(), a.accumulator(t, r, v))
			}
			if r+1 < t.rows {
				a.op("ADDQ R15, CX")
			}
		}
	}
	a.op("MOVQ %d(AX), R15", productCRow)
	a.op("CMPQ %d(AX), $0", productAdd)
	a.op("JZ store")
	eachEntry("VADDPS %[1]d(CX), %[2]s, %[2]s")
	a.label("store")
	eachEntry("VMOVUPS %[2]s, %[1]d(CX)")
}

// prefetchLines generates code that prefetches two cache lines at R12 and decrements R14, unless R14 is zero. The
// callback generates the code that sets R12.
func (a *assembler) prefetchLines(find func()) {
	a.op("TESTQ R14, R14")
	a.op("JZ fetched")
	a.op("DECQ R14")
	find()
	a.op("PREFETCHT1 (R12)")
	a.op("PREFETCHT1 64(R12)")
	a.label("fetched")
}

// operands holds the callbacks with which the method chains addresses the two matrices of a product.
type operands struct {
	// left returns the address of the left operand's entry for row r, k terms after the current term. It also reports
	// whether the FMAs should read that address as a memory operand. Doing so saves an instruction but costs a load, so
	// it pays off only for some rows, and only for addresses without an index register.
	left     func(k, r int) (address string, fused bool)
	right    func(k, v int) string // returns the address of the right operand's vector v, k terms after the current term
	next     func()                // generates the code that follows each term
	advance  func(links int)       // generates code that advances the pointers by the given number of terms
	prefetch func()                // runs once per iteration of the unrolled loop
}

// chains generates the loop that adds terms to a tile's accumulators. CX holds the number of terms, which must be at
// least 1.
func (a *assembler) chains(t tile, of operands) {
	a.op("SUBQ $%d, CX", unrollFactor)
	a.op("JLT rest")
	a.label("links")
	of.prefetch()
	for k := range unrollFactor {
		a.link(t, of, k)
		of.next()
	}
	of.advance(unrollFactor)
	a.op("SUBQ $%d, CX", unrollFactor)
	a.op("JGE links")
	a.label("rest")
	a.op("ADDQ $%d, CX", unrollFactor)
	a.op("JZ linked")
	a.label("link")
	a.link(t, of, 0)
	of.next()
	of.advance(1)
	a.op("DECQ CX")
	a.op("JNZ link")
	a.label("linked")
}

func (a *assembler) accumulator(t tile, row, vector int) string { return a.v(row*t.vectors + vector) }

func (a *assembler) clearTile(t tile) {
	for n := range t.rows * t.vectors {
		if a.wide() {
			a.op("VPXORD %s, %s, %s", a.v(n), a.v(n), a.v(n))
			continue
		}
		a.op("VXORPS %s, %s, %s", a.v(n), a.v(n), a.v(n))
	}
}

// link adds one term to every accumulator: the outer product of a column of A and a row of B. k is the term's index
// within the unrolled loop.
func (a *assembler) link(t tile, of operands, k int) {
	free := t.rows * t.vectors
	if (t.rows == 1 && !a.pairs) || (t.vectors == 4 && !a.wide()) { // keep A in registers and stream B
		for r := range t.rows {
			from, _ := of.left(k, r)
			a.op("VBROADCASTSS %s, %s", from, a.v(free+r))
		}
		for v := range t.vectors {
			b := of.right(k, v)
			if t.rows > 1 {
				a.op("VMOVUPS %s, %s", b, a.v(15))
				b = a.v(15)
			}
			for r := range t.rows {
				a.op("VFMADD231PS %s, %s, %s", b, a.v(free+r), a.accumulator(t, r, v))
			}
		}
		return
	}
	for v := range t.vectors {
		a.op("VMOVUPS %s, %s", of.right(k, v), a.v(free+v))
	}
	for r := range t.rows {
		from, fused := of.left(k, r)
		if fused && a.wide() && !a.pairs && t.vectors <= 2 {
			for v := range t.vectors {
				a.op("VFMADD231PS.BCST %s, %s, %s", from, a.v(free+v), a.accumulator(t, r, v))
			}
			continue
		}
		y := a.v(free + t.vectors + r%2)
		a.op("VBROADCASTSS %s, %s", from, y)
		for v := range t.vectors {
			a.multiplyAdd(y, a.v(free+v), a.accumulator(t, r, v))
		}
	}
}

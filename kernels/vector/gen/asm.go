package main

import (
	"fmt"
	"math"
	"slices"
)

// isa is an instruction set: its vector registers and the sizes of its tiles.
type isa struct {
	name   string
	reg    string // first letter of its vector registers
	floats int    // floats per register
	height int    // maximum number of rows in a tile
}

func avx2() isa   { return isa{"avx2", "Y", 8, 6} }
func avx512() isa { return isa{"avx512", "Z", 16, 12} }

func (i isa) wide() bool { return i.reg == "Z" }

// assembler generates the kernels of AVX2 or AVX-512.
type assembler struct {
	isa
	*listing
	names map[uint32]string // symbol names of 4-byte constants, keyed by their bits
	pairs bool              // whether to generate the bf16 variants of the products
}

// function begins a function with a single pointer argument, which it loads into AX. It prefixes name with the name of
// the instruction set and returns the result.
func (a *assembler) function(name, args string) string {
	name = a.beginFunction(name, args)
	a.op("MOVQ p+0(FP), AX")
	return name
}

func (a *assembler) end() {
	a.op("VZEROUPPER")
	a.op("RET")
}

// load loads the argument's 8-byte fields into general registers, in order.
func (a *assembler) load(registers ...string) {
	for k, r := range registers {
		a.op("MOVQ %d(AX), %s", 8*k, r)
	}
}

// v returns the name of a vector register of full width.
func (a *assembler) v(n int) string { return fmt.Sprintf("%s%d", a.reg, n) }

// bytes returns the size of a vector register.
func (a *assembler) bytes() int { return 4 * a.floats }

// broadcast broadcasts a constant into register y.
func (a *assembler) broadcast(v float32, y string) {
	a.op("VBROADCASTSS %s, %s", a.constant(v), y)
}

// get returns a constant for use as an instruction's first operand. For AVX2 it is a memory operand. For AVX-512 it is
// broadcast into register y.
func (a *assembler) get(v float32, y string) string {
	if !a.wide() {
		return a.vector(v)
	}
	a.broadcast(v, y)
	return y
}

// vector returns the address of a 32-byte constant that repeats v in every lane of an AVX2 register.
func (a *assembler) vector(v float32) string {
	bits := uint64(math.Float32bits(v))
	twice := bits<<32 | bits
	return a.long(fmt.Sprintf("all%08x", bits), twice, twice, twice, twice)
}

func (a *assembler) constant(v float32) string {
	bits := math.Float32bits(v)
	return a.word(bits)
}

// word returns the address of a 4-byte constant.
func (a *assembler) word(bits uint32) string {
	if _, ok := a.names[bits]; !ok {
		name := fmt.Sprintf("%s%08x", a.name, bits)
		a.names[bits] = name
		fmt.Fprintf(&a.data, "DATA %s<>+0(SB)/4, $0x%08x\nGLOBL %s<>(SB), RODATA|NOPTR, $4\n", name, bits, name)
	}
	return a.names[bits] + "<>(SB)"
}

// hornerStep generates c = c·y + constant, which is one step of Horner's rule.
func (a *assembler) hornerStep(constant float32, y, c string) {
	if a.wide() {
		a.op("VFMADD213PS.BCST %s, %s, %s", a.constant(constant), y, c)
		return
	}
	a.op("VFMADD213PS %s, %s, %s", a.vector(constant), y, c)
}

// eachUnrolled generates the same loop as the method each, unrolled by the given factor. A second loop handles the
// remaining registers one at a time.
func (a *assembler) eachUnrolled(name string, unroll int, body func(vectors int)) {
	a.op("XORQ BX, BX")
	for _, n := range slices.Compact([]int{unroll, 1}) {
		loop := fmt.Sprint(name, n)
		a.op("CMPQ CX, $%d", n)
		a.op("JLT %sdone", loop)
		a.label(loop)
		body(n)
		a.op("ADDQ $%d, BX", n*a.bytes())
		a.op("SUBQ $%d, CX", n)
		a.op("CMPQ CX, $%d", n)
		a.op("JGE %s", loop)
		a.label(loop + "done")
	}
}

// each generates a loop over a row of floats, one vector register per iteration. CX holds the number of iterations, and
// BX holds the current byte offset.
func (a *assembler) each(body func()) {
	a.op("XORQ BX, BX")
	a.op("TESTQ CX, CX")
	a.op("JZ done")
	a.label("loop")
	body()
	a.op("ADDQ $%d, BX", a.bytes())
	a.op("DECQ CX")
	a.op("JNZ loop")
	a.label("done")
}

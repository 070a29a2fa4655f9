package main

import (
	"fmt"
	"math"
	"slices"
)

// The size of a NEON register.
const (
	neonFloats = 4
	neonBytes  = 16
)

// neon generates the kernels of arm64. R0 points to a kernel's argument and R19 to the constants. The kernels may use
// R1 to R17. The other general registers belong to Go or, in the case of R18, to macOS.
type neon struct {
	*listing
	constants []uint64           // two words for each constant
	pinned    map[[2]uint64]vreg // the constants that the current function keeps in registers
	labels    int                // number of labels in the current function
}

// function begins a function, loads the argument's first 8-byte fields into the given registers, and returns the
// function's full name.
func (n *neon) function(name, args string, fields ...string) string {
	name = n.beginFunction(name, args)
	n.pinned = map[[2]uint64]vreg{}
	n.labels = 0
	n.op("MOVD p+0(FP), R0")
	n.op("MOVD $neonConstants<>(SB), R19")
	n.loadFields(fields...)
	return name
}

// loadFields loads the argument's 8-byte fields into general registers, in order.
func (n *neon) loadFields(registers ...string) {
	for k, r := range registers {
		n.op("MOVD %d(R0), %s", 8*k, r)
	}
}

// newLabel returns a label that is unique in the current function.
func (n *neon) newLabel(name string) string {
	n.labels++
	return fmt.Sprint(name, n.labels)
}

// countDown generates a loop that subtracts step from the counter after each iteration, until it is no longer positive.
// The body runs at least once.
func (n *neon) countDown(counter string, step int, body func()) {
	loop := n.newLabel("loop")
	n.label(loop)
	body()
	n.op("SUBS $%d, %s", step, counter)
	n.op("BGT %s", loop)
}

// forEach is like countDown, but the counter may be 0.
func (n *neon) forEach(counter string, step int, body func()) {
	n.ifNotZero(counter, func() { n.countDown(counter, step, body) })
}

// ifNotZero generates code that runs unless a general register is 0.
func (n *neon) ifNotZero(register string, body func()) {
	skip := n.newLabel("skip")
	n.op("CBZ %s, %s", register, skip)
	body()
	n.label(skip)
}

// consecutiveRegisters returns consecutive registers.
func consecutiveRegisters(first vreg, count int) []vreg {
	all := make([]vreg, count)
	for k := range all {
		all[k] = first + vreg(k)
	}
	return all
}

// loadAt loads registers from consecutive addresses, starting at an offset from the pointer.
func (n *neon) loadAt(pointer string, offset int, registers ...vreg) {
	for r := range slices.Chunk(registers, 2) {
		if len(r) == 2 {
			n.op("FLDPQ %d(%s), (F%d, F%d)", offset, pointer, r[0], r[1])
		} else {
			n.op("FMOVQ %d(%s), F%d", offset, pointer, r[0])
		}
		offset += 2 * neonBytes
	}
}

// loadNext loads registers from consecutive addresses, and advances the pointer past them.
func (n *neon) loadNext(pointer string, registers ...vreg) {
	for r := range slices.Chunk(registers, 2) {
		if len(r) == 2 {
			n.op("FLDPQ.P 32(%s), (F%d, F%d)", pointer, r[0], r[1])
		} else {
			n.op("FMOVQ.P 16(%s), F%d", pointer, r[0])
		}
	}
}

// storeNext stores registers at consecutive addresses, and advances the pointer past them.
func (n *neon) storeNext(pointer string, registers ...vreg) {
	for r := range slices.Chunk(registers, 2) {
		if len(r) == 2 {
			n.op("FSTPQ.P (F%d, F%d), 32(%s)", r[0], r[1], pointer)
		} else {
			n.op("FMOVQ.P F%d, 16(%s)", r[0], pointer)
		}
	}
}

// broadcastFields loads consecutive 4-byte fields of the argument into all lanes of the registers. It overwrites R17.
func (n *neon) broadcastFields(offset int, registers ...vreg) {
	n.op("ADD $%d, R0, R17", offset)
	for _, r := range registers {
		n.op("VLD1R.P 4(R17), [V%d.S4]", r)
	}
}

func (n *neon) copyRegister(to, from vreg) { n.op("VMOV V%d.B16, V%d.B16", from, to) }

func (n *neon) clearRegisters(registers ...vreg) {
	for _, r := range registers {
		n.emit("movi #0", r)
	}
}

// lanesOf returns a constant with the given 32-bit lanes.
func lanesOf(a, b, c, d uint32) [2]uint64 {
	return [2]uint64{uint64(b)<<32 | uint64(a), uint64(d)<<32 | uint64(c)}
}

// allWords, allFloats and allDoubles return a constant that has the same value in every lane.
func allWords(v uint32) [2]uint64    { return lanesOf(v, v, v, v) }
func allFloats(v float32) [2]uint64  { return allWords(math.Float32bits(v)) }
func allDoubles(v float64) [2]uint64 { return [2]uint64{math.Float64bits(v), math.Float64bits(v)} }

// loadConstant loads a constant into a register.
func (n *neon) loadConstant(to vreg, value [2]uint64) {
	at := 0
	for at < len(n.constants) && [2]uint64(n.constants[at:]) != value {
		at += 2
	}
	if at == len(n.constants) {
		n.constants = append(n.constants, value[:]...)
	}
	n.loadAt("R19", 8*at, to)
}

// pinFloats loads constants into the highest registers, where they stay for the rest of the function.
func (n *neon) pinFloats(values ...float32) {
	for _, v := range values {
		register := vreg(31 - len(n.pinned))
		n.loadConstant(register, allFloats(v))
		n.pinned[allFloats(v)] = register
	}
}

// pinnedFloat returns the register into which pinFloats has loaded v.
func (n *neon) pinnedFloat(v float32) vreg {
	register, ok := n.pinned[allFloats(v)]
	if !ok {
		panic(fmt.Sprintf("the constant %g is not pinned", v))
	}
	return register
}

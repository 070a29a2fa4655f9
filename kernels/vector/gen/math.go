package main

import (
	"math"
	"slices"

	"cohort/kernels"
)

// Masks for the sign bit and the magnitude bits of a float32.
//
//nolint:gochecknoglobals // constants
var (
	sign      = float32(math.Copysign(0, -1))
	magnitude = math.Float32frombits(0x7fffffff)
)

// scaleMagic is added to a number to round it to an integer n, like kernels.ExpMagic. Its additional offset of 128
// makes the low bits of the sum equal the exponent field of 2^(n+1). The offset is even, so ties round the same way as
// with ExpMagic.
const scaleMagic = kernels.ExpMagic + 128

// halfExpPoly returns the coefficients of kernels.ExpPoly, halved. Halving changes no rounding in Horner's rule.
func halfExpPoly() []float32 {
	poly := kernels.ExpPoly()
	for k := range poly {
		poly[k] /= 2
	}
	return poly[:]
}

// activation holds the registers for computing a sigmoid or a tanh of register x in place.
type activation struct {
	x    string
	tanh bool

	// Scratch registers. A sigmoid does not use magnitude, and its argument register is x itself.
	argument, scale, exp, magnitude string
}

// sigmoidOf returns a sigmoid of register x. It uses the scratch registers from and from+1.
func (a *assembler) sigmoidOf(x, from int) activation {
	return activation{x: a.v(x), argument: a.v(x), scale: a.v(from), exp: a.v(from + 1)}
}

// tanhOf returns a tanh of register x. It uses four consecutive scratch registers, and the last argument is the first
// of them.
func (a *assembler) tanhOf(x, from int) activation {
	return activation{x: a.v(x), tanh: true, argument: a.v(from), scale: a.v(from + 1), exp: a.v(from + 2), magnitude: a.v(from + 3)}
}

// sharedRegisters returns the last two registers, which all activations use as scratch space.
func (a *assembler) sharedRegisters() (temp, constant string) {
	return a.v(2*a.floats - 2), a.v(2*a.floats - 1)
}

// activations generates several activations in lockstep. Each is a long chain of dependent instructions, so
// interleaving keeps the CPU busy. They also share the loads of their constants. The clamps let NaN through, because
// VMINPS and VMAXPS return their first operand if it is NaN.
func (a *assembler) activations(all ...activation) {
	sigmoids := slices.DeleteFunc(slices.Clone(all), func(f activation) bool { return f.tanh })
	tanhs := slices.DeleteFunc(slices.Clone(all), func(f activation) bool { return !f.tanh })
	a.withConstant(tanhs, magnitude, func(f activation, c string) { a.op("VANDPS %s, %s, %s", c, f.x, f.magnitude) })
	a.withConstant(tanhs, kernels.TanhLimit, func(f activation, c string) { a.op("VMINPS %s, %s, %[1]s", f.magnitude, c) })
	a.withConstant(tanhs, -2, func(f activation, c string) { a.op("VMULPS %s, %s, %s", c, f.magnitude, f.argument) })
	a.withConstant(sigmoids, -kernels.SigmoidLimit, func(f activation, c string) { a.op("VMAXPS %s, %s, %[1]s", f.x, c) })
	a.withConstant(sigmoids, kernels.SigmoidLimit, func(f activation, c string) { a.op("VMINPS %s, %s, %[1]s", f.x, c) })
	a.expPlusOne(all)
	for _, f := range tanhs {
		a.endTanh(f)
	}
	a.withConstant(sigmoids, 1, func(f activation, c string) { a.op("VDIVPS %s, %s, %s", f.exp, c, f.x) })
}

// withConstant broadcasts a constant into a register and calls generate with it for each activation.
func (a *assembler) withConstant(all []activation, constant float32, generate func(f activation, c string)) {
	if len(all) == 0 {
		return
	}
	_, c := a.sharedRegisters()
	a.broadcast(constant, c)
	for _, f := range all {
		generate(f, c)
	}
}

// expPlusOne computes exp32(−argument) + 1 into the exp register of each activation. The portable exp32 adds n to the
// polynomial's exponent field, whereas this code multiplies by a power of two. That gives the same bits, since the
// result is a normal number. It can also be fused with the addition, and it lets NaN through.
func (a *assembler) expPlusOne(all []activation) {
	magic, _ := a.sharedRegisters()
	a.broadcast(scaleMagic, magic)
	a.withConstant(all, -kernels.ExpLog2E, func(f activation, c string) {
		a.op("VMOVAPS %s, %s", magic, f.scale)
		a.op("VFMADD231PS %s, %s, %s", c, f.argument, f.scale)
	})
	for _, f := range all {
		a.op("VSUBPS %s, %s, %s", magic, f.scale, f.exp) // n, the rounded exponent
		a.op("VPSLLD $23, %s, %[1]s", f.scale)
	}
	a.withConstant(all, -kernels.ExpLn2Hi, func(f activation, c string) { a.op("VFMSUB231PS %s, %s, %s", c, f.exp, f.argument) })
	a.withConstant(all, -kernels.ExpLn2Lo, func(f activation, c string) { a.op("VFMADD231PS %s, %s, %s", c, f.exp, f.argument) }) // r
	poly := halfExpPoly()
	a.withConstant(all, poly[0], func(f activation, c string) { a.op("VMOVAPS %s, %s", c, f.exp) })
	for _, k := range poly[1:] {
		a.withConstant(all, k, func(f activation, c string) { a.op("VFMADD213PS %s, %s, %s", c, f.argument, f.exp) })
	}
	a.withConstant(all, 1, func(f activation, c string) { a.op("VFMADD213PS %s, %s, %s", c, f.scale, f.exp) })
}

// polynomial evaluates a polynomial, highest power first, at register v and writes the result to out.
func (a *assembler) polynomial(c []float32, v, out string) {
	a.broadcast(c[0], out)
	for _, k := range c[1:] {
		a.hornerStep(k, v, out)
	}
}

// endTanh completes kernels.Tanh, given e^(2|x|) + 1 in f.exp. It computes the numerators and denominators of both of
// Tanh's formulas, selects one pair per lane, and divides once.
func (a *assembler) endTanh(f activation) {
	t := f.argument
	above := f.scale
	below, _ := a.sharedRegisters()
	odd := kernels.TanhOdd()
	even := kernels.TanhEven()
	a.op("VMULPS %s, %[1]s, %s", f.magnitude, t)
	a.polynomial(odd[:], t, above)
	a.polynomial(even[:], t, below)
	a.op("VMULPS %s, %s, %[1]s", above, f.magnitude)
	a.broadcast(-2, t)
	if a.wide() {
		a.op("VCMPPS.BCST $5, %s, %s, K1", a.constant(kernels.TanhSplit), f.magnitude) // not less than
		a.op("VMOVAPS %s, K1, %s", t, above)
		a.op("VMOVAPS %s, K1, %s", f.exp, below)
		a.op("VDIVPS %s, %s, %s", below, above, t)
		a.op("VADDPS %s, %s, K1, %[2]s", a.get(1, above), t)
	} else {
		near := f.magnitude
		a.op("VCMPPS $1, %s, %s, %[2]s", a.vector(kernels.TanhSplit), near)
		a.op("VBLENDVPS %s, %s, %s, %[2]s", near, above, t)
		a.op("VBLENDVPS %s, %s, %s, %[2]s", near, below, f.exp)
		a.op("VDIVPS %s, %s, %s", below, above, t)
		a.op("VANDNPS %s, %s, %[2]s", a.vector(1), near)
		a.op("VADDPS %s, %s, %[2]s", near, t)
	}
	a.op("VANDPS %s, %s, %[2]s", a.get(sign, above), f.x)
	a.op("VORPS %s, %s, %[2]s", t, f.x)
}

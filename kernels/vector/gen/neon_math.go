package main

import "cohort/kernels"

// The numbers of consecutive registers that an activation uses, including that of its argument.
const (
	sigmoidRegisters = 4
	tanhRegisters    = 7
)

// pinActivationConstants loads the constants of sigmoid and tanh into V21 to V31.
func (n *neon) pinActivationConstants() {
	n.pinFloats(1, -2, sign, kernels.SigmoidLimit, -kernels.SigmoidLimit, kernels.TanhLimit, kernels.TanhSplit,
		scaleMagic, -kernels.ExpLog2E, kernels.ExpLn2Hi, kernels.ExpLn2Lo)
}

// sigmoid replaces x with kernels.Sigmoid(x).
func (n *neon) sigmoid(x vreg) {
	n.emit("fmax", x, x, n.pinnedFloat(-kernels.SigmoidLimit))
	n.emit("fmin", x, x, n.pinnedFloat(kernels.SigmoidLimit))
	n.expPlusOne(x, x+1, x+2, x+3)
	n.emit("fdiv", x, n.pinnedFloat(1), x+1)
}

// tanh replaces x with kernels.Tanh(x). It computes the numerators and denominators of both formulas, selects one pair per
// lane, and divides once.
func (n *neon) tanh(x vreg) {
	magnitude := x + 1
	t := x + 2
	exp := x + 3
	above, below := x+4, x+5
	temp := x + 6
	odd := kernels.TanhOdd()
	even := kernels.TanhEven()
	n.emit("fabs", magnitude, x)
	n.emit("fmin", magnitude, magnitude, n.pinnedFloat(kernels.TanhLimit))
	n.emit("fmul", t, magnitude, n.pinnedFloat(-2))
	n.expPlusOne(t, exp, above, below)
	n.emit("fmul", t, magnitude, magnitude)
	n.polynomial(odd[:], t, above, temp)
	n.polynomial(even[:], t, below, temp)
	n.emit("fmul", above, above, magnitude)
	near := temp
	n.emit("fcmgt", near, n.pinnedFloat(kernels.TanhSplit), magnitude)
	n.emit("bif", above, n.pinnedFloat(-2), near)
	n.emit("bif", below, exp, near)
	n.emit("fdiv", t, above, below)
	n.emit("bic", temp, n.pinnedFloat(1), near)
	n.emit("fadd", t, t, temp)
	n.emit("bif", x, t, n.pinnedFloat(sign))
}

// expPlusOne sets out to exp32(−x) + 1 like assembler.expPlusOne, and overwrites the other registers. A negation would
// flip the sign of a NaN. The code therefore computes −r instead of r, and negates the coefficients of the odd powers,
// which changes no rounding.
func (n *neon) expPlusOne(x, out, scale, temp vreg) {
	n.copyRegister(scale, n.pinnedFloat(scaleMagic))
	n.emit("fmla", scale, x, n.pinnedFloat(-kernels.ExpLog2E))
	n.emit("fsub", temp, scale, n.pinnedFloat(scaleMagic)) // the rounded exponent
	n.emit("shl #23", scale, scale)
	n.emit("fmla", x, temp, n.pinnedFloat(kernels.ExpLn2Hi))
	n.emit("fmla", x, temp, n.pinnedFloat(kernels.ExpLn2Lo))
	poly := halfExpPoly()
	for k := len(poly) - 2; k >= 0; k -= 2 {
		poly[k] = -poly[k]
	}
	n.polynomial(poly, x, temp, out)
	n.copyRegister(out, n.pinnedFloat(1))
	n.emit("fmla", out, temp, scale)
}

// polynomial evaluates a polynomial, highest power first, at x. An FMA overwrites its addend, so the steps of Horner's
// rule alternate between the registers out and temp, and end in out.
func (n *neon) polynomial(c []float32, x, out, temp vreg) {
	sum, next := out, temp
	if len(c)%2 == 0 {
		sum, next = next, sum
	}
	n.loadConstant(sum, allFloats(c[0]))
	for _, coefficient := range c[1:] {
		n.loadConstant(next, allFloats(coefficient))
		n.emit("fmla", next, sum, x)
		sum, next = next, sum
	}
}

// activate generates a test-only kernel for activateArgs{x, n, tanh}, which applies sigmoid or tanh in place.
func (n *neon) activate() {
	const x, count, isTanh = "R1", "R2", "R3"
	n.function("activate", "activateArgs", x, count, isTanh)
	n.pinActivationConstants()
	n.forEach(count, neonFloats, func() {
		n.loadAt(x, 0, 0)
		n.op("CBNZ %s, tanh", isTanh)
		n.sigmoid(0)
		n.op("B put")
		n.label("tanh")
		n.tanh(0)
		n.label("put")
		n.storeNext(x, 0)
	})
	n.op("RET")
}

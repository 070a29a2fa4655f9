package main

import (
	"math"

	"cohort/kernels"
)

// The registers of the logits and labels in the kernel score.
const scoreLogits, scoreLabels vreg = 18, 19

// score generates the kernel for ScoreArgs{Z, Right, Loss, Slope, N}. The loss is computed in float64, for both halves of
// a register at once.
func (n *neon) score() {
	const z, right, loss, slope, count = "R1", "R2", "R3", "R4", "R5"
	const lower, upper vreg = 0, 9
	n.function("score", "ScoreArgs", z, right, loss, slope, count)
	n.pinActivationConstants()
	n.forEach(count, neonFloats, func() {
		n.loadNext(z, scoreLogits)
		n.loadNext(right, scoreLabels)
		n.copyRegister(0, scoreLogits)
		n.sigmoid(0)
		n.emit("fsub", 0, 0, scoreLabels)
		n.storeNext(slope, 0)
		n.merge(func() { n.crossEntropy(lower, "fcvtl") }, func() { n.crossEntropy(upper, "fcvtl2") })
		n.emit("fcvtn", lower, lower)
		n.emit("fcvtn2", lower, upper)
		n.storeNext(loss, lower)
	})
	n.op("RET")
}

// doubles generates float64 arithmetic with constants, which it loads into one scratch register.
type doubles struct {
	*neon
	scratch vreg
}

// constant returns a register that holds v until the next call.
func (d doubles) constant(v float64) vreg {
	d.loadConstant(d.scratch, allDoubles(v))
	return d.scratch
}

// polynomial64 evaluates the polynomial c, highest power first, at x. It rounds each product before adding it.
func (d doubles) polynomial64(c []float64, x, out vreg) {
	d.loadConstant(out, allDoubles(c[0]))
	for _, coefficient := range c[1:] {
		d.emit("fmul.d", out, out, x)
		d.emit("fadd.d", out, out, d.constant(coefficient))
	}
}

// crossEntropy sets out to max(z,0) − z·y + Log1p(Exp(−|z|)), for the half of the logits that the instruction widen selects.
// It overwrites the eight registers after out. As on amd64, |z| is capped at 700 in the last term.
func (n *neon) crossEntropy(out vreg, widen string) {
	x, p := out+1, out+2
	d := doubles{n, out + 8}
	d.emit(widen, x, scoreLogits)
	d.emit(widen, p, scoreLabels)
	d.emit("fmul.d", p, p, x)
	d.emit("fmax.d", out, x, d.constant(0))
	d.emit("fsub.d", out, out, p)
	d.emit("orr", x, x, d.constant(math.Copysign(0, -1)))
	d.emit("fmax.d", x, x, d.constant(-700))
	d.exp64(x, p, out+3, out+4)
	d.log1p64(p, x, out+3)
	d.emit("fadd.d", out, out, p)
}

// exp64 sets p to kernels.Exp(x) for −700 ≤ x ≤ 0. It overwrites x, n and t.
func (d doubles) exp64(x, p, n, t vreg) {
	d.emit("fmul.d", n, x, d.constant(kernels.Log2E))
	d.emit("fadd.d", n, n, d.constant(0.5))
	d.emit("frintm.d", n, n)
	for _, part := range []float64{kernels.Ln2Hi, kernels.Ln2Lo} {
		d.emit("fmul.d", t, n, d.constant(part))
		d.emit("fsub.d", x, x, t)
	}
	d.polynomial64(expSeries(), x, p)
	d.emit("fmul.d", p, p, x)
	d.emit("fmul.d", p, p, x)
	d.emit("fadd.d", p, p, x)
	d.emit("fadd.d", p, p, d.constant(1))
	d.emit("fcvtns.d", n, n)
	d.emit("shl.d #52", n, n)
	d.emit("add.d", p, p, n)
}

// log1p64 replaces p with kernels.Log1p(p) for 0 ≤ p ≤ 1. It overwrites t and the five registers from u on.
func (d doubles) log1p64(p, t, u vreg) {
	k := u + 1
	f := u + 2
	s := u + 3
	z := u + 4
	d.emit("fadd.d", u, p, d.constant(1))
	d.emit("fcmgt.d", k, u, d.constant(math.Sqrt2))
	d.emit("fmul.d", f, u, d.constant(0.5))
	d.emit("bif", f, u, k)
	d.emit("and", k, k, d.constant(1)) // 1 if u was halved
	d.emit("fsub.d", f, f, d.constant(1))
	d.emit("fadd.d", s, f, d.constant(2))
	d.emit("fdiv.d", s, f, s)
	d.emit("fmul.d", z, s, s)
	d.polynomial64(logSeries(), z, t)
	d.emit("fmul.d", t, t, z)
	d.emit("fmul.d", z, f, d.constant(0.5))
	d.emit("fmul.d", z, z, f) // f²/2
	d.emit("fadd.d", t, t, z)
	d.emit("fmul.d", t, t, s)
	d.emit("fmul.d", s, k, d.constant(kernels.Ln2Lo))
	d.emit("fadd.d", t, t, s)
	d.emit("fsub.d", z, z, t)
	d.emit("fsub.d", z, z, f)
	d.emit("fmul.d", k, k, d.constant(kernels.Ln2Hi))
	d.emit("fsub.d", k, k, z) // log u
	d.emit("fsub.d", t, u, d.constant(1))
	d.emit("fsub.d", t, p, t)
	d.emit("fdiv.d", t, t, u)
	d.emit("fadd.d", k, k, t)
	d.emit("fcmgt.d", t, u, d.constant(1))
	d.emit("bit", p, k, t)
}

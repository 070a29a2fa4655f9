package main

import (
	"fmt"
	"math"

	"cohort/kernels"
)

// score generates the kernel for ScoreArgs{Z, Right, Loss, Slope, N}, where N counts registers. It sets Slope to
// Sigmoid(Z) − Right and Loss to the binary cross-entropy. The loss is computed in float64, half a register at a time.
func (a *assembler) score() {
	a.function("score", "ScoreArgs")
	a.load("SI", "DI", "R8", "R9", "CX")
	a.each(func() {
		a.op("VMOVUPS (SI)(BX*1), %s", a.v(0))
		a.activations(a.sigmoidOf(0, 1))
		a.op("VSUBPS (DI)(BX*1), %s, %s", a.v(0), a.v(0))
		a.op("VMOVUPS %s, (R9)(BX*1)", a.v(0))
		a.merge(func() { a.crossEntropy(0, 0) }, func() { a.crossEntropy(8, 1) })
	})
	a.end()
}

// double returns the address of a float64 in all lanes of a register.
func (a *assembler) double(v float64) string {
	bits := math.Float64bits(v)
	return a.long(fmt.Sprintf("double%016x", bits), a.repeatWord(bits)...)
}

// polynomial64 evaluates the polynomial c, highest power first, at register v and writes the result to out. It works in
// float64 and rounds each product before adding it.
func (a *assembler) polynomial64(c []float64, v, out string) {
	a.op("VMOVUPD %s, %s", a.double(c[0]), out)
	for _, k := range c[1:] {
		a.op("VMULPD %s, %s, %s", v, out, out)
		a.op("VADDPD %s, %s, %s", a.double(k), out, out)
	}
}

// logSeries returns the coefficients of the polynomial in kernels.Log, highest power first.
func logSeries() []float64 {
	var series []float64
	for k := 23; k > 1; k -= 2 {
		series = append(series, 2/float64(k))
	}
	return series
}

// expSeries returns the coefficients of the polynomial in kernels.Exp, highest power first.
func expSeries() []float64 {
	series := []float64{0.5}
	factorial := 2.0
	for k := 3.0; k <= 13; k++ {
		factorial *= k
		series = append([]float64{1 / factorial}, series...)
	}
	return series
}

// crossEntropy computes max(z,0) − z·y + Log1p(Exp(−|z|)) for half a register of logits. It uses eight consecutive
// registers, and the first argument is the lowest of them. In the last term, |z| is capped at 700, where the term is
// already too small for a float32.
func (a *assembler) crossEntropy(from, half int) {
	v := func(n int) string { return a.v(from + n) }
	const hinge, x, n, p, u, f, s, z = 0, 1, 2, 3, 4, 5, 6, 7
	at := half * a.bytes() / 2
	mask := fmt.Sprintf("K%d", 3+half)
	a.op("VCVTPS2PD %d(SI)(BX*1), %s", at, v(x))
	a.op("VCVTPS2PD %d(DI)(BX*1), %s", at, v(n))
	a.op("VMULPD %s, %s, %s", v(x), v(n), v(n))
	a.op("VMAXPD %s, %s, %s", a.double(0), v(x), v(hinge))
	a.op("VSUBPD %s, %s, %s", v(n), v(hinge), v(hinge))
	a.op("VORPD %s, %s, %s", a.double(math.Copysign(0, -1)), v(x), v(x))
	a.op("VMAXPD %s, %s, %s", a.double(-700), v(x), v(x))
	a.exp64(v(x), v(n), v(p), v(u))

	// Compute Log1p(p) for p ≤ 1. As in kernels.Log, u = 1 + p is halved if it is above √2.
	a.op("VADDPD %s, %s, %s", a.double(1), v(p), v(u))
	a.op("VMOVUPD %s, %s", a.double(0), v(n)) // becomes 1 if u is halved
	a.op("VMULPD %s, %s, %s", a.double(0.5), v(u), v(s))
	a.op("VMOVAPD %s, %s", v(u), v(f))
	a.chooseAbove(v(u), math.Sqrt2, v(z), mask, [2]string{v(f), v(s)}, [2]string{v(n), a.double(1)})
	a.op("VSUBPD %s, %s, %s", a.double(1), v(f), v(f))
	a.op("VADDPD %s, %s, %s", a.double(2), v(f), v(s))
	a.op("VDIVPD %s, %s, %s", v(s), v(f), v(s))
	a.op("VMULPD %s, %s, %s", v(s), v(s), v(z))
	a.polynomial64(logSeries(), v(z), v(x))
	a.op("VMULPD %s, %s, %s", v(z), v(x), v(x))
	a.op("VMULPD %s, %s, %s", a.double(0.5), v(f), v(z))
	a.op("VMULPD %s, %s, %s", v(f), v(z), v(z)) // f²/2
	a.op("VADDPD %s, %s, %s", v(x), v(z), v(x))
	a.op("VMULPD %s, %s, %s", v(x), v(s), v(x))
	a.op("VMULPD %s, %s, %s", a.double(kernels.Ln2Lo), v(n), v(s))
	a.op("VADDPD %s, %s, %s", v(s), v(x), v(x))
	a.op("VSUBPD %s, %s, %s", v(x), v(z), v(z))
	a.op("VSUBPD %s, %s, %s", v(f), v(z), v(z))
	a.op("VMULPD %s, %s, %s", a.double(kernels.Ln2Hi), v(n), v(n))
	a.op("VSUBPD %s, %s, %s", v(z), v(n), v(n)) // log u
	a.op("VSUBPD %s, %s, %s", a.double(1), v(u), v(x))
	a.op("VSUBPD %s, %s, %s", v(x), v(p), v(x))
	a.op("VDIVPD %s, %s, %s", v(u), v(x), v(x))
	a.op("VADDPD %s, %s, %s", v(x), v(n), v(n))
	a.chooseAbove(v(u), 1, v(z), mask, [2]string{v(p), v(n)})
	a.op("VADDPD %s, %s, %s", v(p), v(hinge), v(hinge))
	a.op("VCVTPD2PS%s %s, %s", map[bool]string{false: "Y"}[a.wide()], v(hinge), a.half(from+hinge))
	a.op("VMOVUPS %s, %d(R8)(BX*1)", a.half(from+hinge), at)
}

// exp64 sets p to e^x for −700 ≤ x ≤ 0. It overwrites x, n and t.
func (a *assembler) exp64(x, n, p, t string) {
	a.op("VMULPD %s, %s, %s", a.double(kernels.Log2E), x, n)
	a.op("VADDPD %s, %s, %s", a.double(0.5), n, n)
	a.op("%s $9, %s, %s", map[bool]string{false: "VROUNDPD", true: "VRNDSCALEPD"}[a.wide()], n, n)
	a.op("VMULPD %s, %s, %s", a.double(kernels.Ln2Hi), n, t)
	a.op("VSUBPD %s, %s, %s", t, x, x)
	a.op("VMULPD %s, %s, %s", a.double(kernels.Ln2Lo), n, t)
	a.op("VSUBPD %s, %s, %s", t, x, x)
	a.polynomial64(expSeries(), x, p)
	a.op("VMULPD %s, %s, %s", x, p, p)
	a.op("VMULPD %s, %s, %s", x, p, p)
	a.op("VADDPD %s, %s, %s", x, p, p)
	a.op("VADDPD %s, %s, %s", a.double(1), p, p)
	a.op("VADDPD %s, %s, %s", a.double(kernels.FixedMagic), n, n) // moves the integer into the low bits
	a.op("VPSLLQ $52, %s, %s", n, n)
	a.op("VPADDQ %s, %s, %s", n, p, p)
}

// chooseAbove copies pair[1] to pair[0] for each pair of operands, in the lanes where x is above the limit.
func (a *assembler) chooseAbove(x string, limit float64, t, mask string, pairs ...[2]string) {
	if a.wide() {
		a.op("VCMPPD $30, %s, %s, %s", a.double(limit), x, mask)
	} else {
		a.op("VCMPPD $30, %s, %s, %s", a.double(limit), x, t)
	}
	for _, p := range pairs {
		if a.wide() {
			a.op("VMOVUPD %s, %s, %s", p[1], mask, p[0])
			continue
		}
		a.op("VBLENDVPD %s, %s, %s, %s", t, p[1], p[0], p[0])
	}
}

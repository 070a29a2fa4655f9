package kernels

import "math"

// Constants of Sigmoid and Tanh in float32. The vector kernels use the same values.
const (
	SigmoidLimit = 87
	ExpLog2E     = float32(0x1.715476p+0)
	ExpMagic     = float32(0x1.8p+23) // adding this to a float32 rounds it to an integer, which lands in the low bits
	ExpLn2Hi     = float32(0x1.62e400p-1)
	ExpLn2Lo     = float32(0x1.7f7d1cp-20)
	TanhLimit    = float32(9.25) // tanh 9.25 rounds to 1
	TanhSplit    = float32(0.625)
)

// ExpPoly returns the coefficients of e^r on |r| ≤ ln2/2, for the powers 7 to 0.
func ExpPoly() [8]float32 {
	return [8]float32{1.0 / 5040, 1.0 / 720, 1.0 / 120, 1.0 / 24, 1.0 / 6, 0.5, 1, 1}
}

// TanhOdd returns the coefficients of the polynomial odd, highest power first. Below TanhSplit, tanh x is approximated
// by x·odd(x²)/even(x²). All coefficients are positive, so there is no cancellation. The constant terms are 1, so the
// result for a tiny x is x itself. The fit is our own, and its relative error is 2e-9 before rounding.
func TanhOdd() [2]float32 { return [2]float32{0x1.84b40ep-4, 1} }

// TanhEven returns the coefficients of the polynomial even (see TanhOdd), highest power first.
func TanhEven() [3]float32 { return [3]float32{0x1.346b30p-7, 0x1.b68252p-2, 1} }

func clamp(x, limit float32) float32 {
	if x < -limit {
		x = -limit
	}
	if x > limit {
		x = limit
	}
	return x
}

// horner evaluates the polynomial with coefficients c, highest power first, with one FMA per power.
func horner(c []float32, x float32) float32 {
	p := c[0]
	for _, k := range c[1:] {
		p = FMA(p, x, k)
	}
	return p
}

// exp32 returns e^y for |y| ≤ 87.
func exp32(y float32) float32 {
	t := FMA(y, ExpLog2E, ExpMagic)
	n := t - ExpMagic
	r := FMA(n, -ExpLn2Lo, FMA(n, -ExpLn2Hi, y))
	c := ExpPoly()
	return math.Float32frombits(math.Float32bits(horner(c[:], r)) + math.Float32bits(t)<<23)
}

// Sigmoid returns 1/(1 + e^-x) with x clamped to ±87, and NaN for NaN.
func Sigmoid(x float32) float32 {
	if x != x {
		return x
	}
	return 1 / (1 + exp32(-clamp(x, SigmoidLimit)))
}

// Tanh returns the hyperbolic tangent of x clamped to ±9.25, and NaN for NaN. With a = |x|, it computes
// a·odd(a²)/even(a²) below TanhSplit. Otherwise it computes 1 − 2/(e^2a + 1), because the rounding errors of the
// rational function would add up there. Each branch has one division.
func Tanh(x float32) float32 {
	if x != x {
		return x
	}
	a := math.Float32frombits(math.Float32bits(clamp(x, TanhLimit)) &^ (1 << 31))
	var y float32
	if a < TanhSplit {
		z := a * a
		odd := TanhOdd()
		even := TanhEven()
		y = float32(a*horner(odd[:], z)) / horner(even[:], z)
	} else {
		y = 1 + -2/(exp32(a+a)+1)
	}
	return math.Float32frombits(math.Float32bits(y) | math.Float32bits(x)&(1<<31))
}

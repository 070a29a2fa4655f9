package kernels

import "math"

// The float64 functions below are polynomials in plain IEEE operations. Each product is rounded by
// an explicit conversion, so that no compiler may fuse it with an addition: the results have the
// same bits on every machine, which Go's math package does not promise. Errors are below 2 ulp on
// the stated ranges.

// Constants of Exp and Log.
const (
	Log2E  = 0x1.71547652b82fep+0
	Ln2Hi  = 0x1.62e42fee00000p-1 // has only 33 significant bits, so n·Ln2Hi is exact
	Ln2Lo  = 0x1.a39ef35793c76p-33
	piHigh = 0x1.921fb54442d18p+1
)

// Exp returns e^x.
func Exp(x float64) float64 {
	switch {
	case x > 709.782712893384:
		return math.Inf(1)
	case x < -745.1332191019412:
		return 0
	}
	n := math.Floor(float64(x*Log2E) + 0.5)
	r := (x - float64(n*Ln2Hi)) - float64(n*Ln2Lo)
	p := 1.0 / 6227020800
	for _, c := range [...]float64{
		1.0 / 479001600, 1.0 / 39916800, 1.0 / 3628800, 1.0 / 362880, 1.0 / 40320,
		1.0 / 5040, 1.0 / 720, 1.0 / 120, 1.0 / 24, 1.0 / 6, 0.5,
	} {
		p = float64(p*r) + c
	}
	p = 1 + (r + float64(float64(p*r)*r))
	return scale2(p, n)
}

// scale2 returns p·2^n for |n| ≤ 1100. It multiplies twice, because 2^n itself may be out of
// range; only the second product can round.
func scale2(p, n float64) float64 {
	if n != n {
		return n
	}
	half := int(n) / 2
	return float64(p*power2(half)) * power2(int(n)-half)
}

// power2 returns 2^n for a normal result, -1022 ≤ n ≤ 1023.
func power2(n int) float64 { return math.Float64frombits(uint64(n+1023) << 52) }

// Log returns the natural logarithm of x: -Inf for 0 and NaN for negative numbers.
func Log(x float64) float64 {
	switch {
	case x != x || x > math.MaxFloat64:
		return x
	case x < 0:
		return math.NaN()
	case x == 0:
		return math.Inf(-1)
	}
	k := 0.0
	if x < 0x1p-1022 {
		x *= 0x1p54
		k = -54
	}
	bits := math.Float64bits(x)
	k += float64(int(bits>>52) - 1023)
	m := math.Float64frombits(bits&(1<<52-1) | 1023<<52)
	if m > math.Sqrt2 {
		m /= 2
		k++
	}
	f := m - 1
	s := f / (2 + f)
	z := float64(s * s)
	p := 2.0 / 23
	for _, c := range [...]float64{
		2.0 / 21, 2.0 / 19, 2.0 / 17, 2.0 / 15, 2.0 / 13, 2.0 / 11,
		2.0 / 9, 2.0 / 7, 2.0 / 5, 2.0 / 3,
	} {
		p = float64(p*z) + c
	}
	p = float64(p * z)
	h := float64(float64(0.5*f) * f)
	// log(1+f) = f − (h − s·(h + p)), h = f²/2
	return float64(k*Ln2Hi) - ((h - (float64(s*(h+p)) + float64(k*Ln2Lo))) - f)
}

// Log1p returns log(1 + x) for x ≥ 0.
func Log1p(x float64) float64 {
	u := 1 + x
	if u == 1 {
		return x
	}
	return Log(u) + (x-(u-1))/u
}

// CrossEntropy returns the binary cross-entropy of a logit, max(z,0) − z·y + Log1p(Exp(−|z|)).
func CrossEntropy(z float32, right bool) float32 {
	x := float64(z)
	hinge := max(x, 0)
	if right {
		hinge -= x
	}
	return float32(hinge + Log1p(Exp(-math.Abs(x))))
}

// CosPi returns cos(π·x).
func CosPi(x float64) float64 {
	x = math.Abs(x)
	x -= float64(2 * math.Floor(x/2)) // reduce x to [0, 2), without rounding error
	sign := 1.0
	if x > 1 {
		x = 2 - x
	}
	if x > 0.5 {
		x = 1 - x
		sign = -1
	}
	if x > 0.25 {
		return sign * sine(float64(piHigh*(0.5-x)))
	}
	return sign * cosine(float64(piHigh*x))
}

// cosine returns cos(t) for 0 ≤ t ≤ π/4.
func cosine(t float64) float64 {
	z := float64(t * t)
	p := 1.0 / 20922789888000
	for _, c := range [...]float64{
		-1.0 / 87178291200, 1.0 / 479001600, -1.0 / 3628800, 1.0 / 40320, -1.0 / 720, 1.0 / 24, -0.5,
	} {
		p = float64(p*z) + c
	}
	return 1 + float64(p*z)
}

// sine returns sin(t) for 0 ≤ t ≤ π/4.
func sine(t float64) float64 {
	z := float64(t * t)
	p := -1.0 / 1307674368000
	for _, c := range [...]float64{
		1.0 / 6227020800, -1.0 / 39916800, 1.0 / 362880, -1.0 / 5040, 1.0 / 120, -1.0 / 6,
	} {
		p = float64(p*z) + c
	}
	return t + float64(float64(p*z)*t)
}

package tune

import (
	"math"

	"cohort/kernels"
)

// erf computes the error function to within 1e-14, using the series e^(−x²)·2/√π·Σ 2^n·x^(2n+1)/(2n+1)!!, whose terms
// are all positive. It replaces math.Erf, which does not give the same bits on every machine.
func erf(x float64) float64 {
	a := math.Abs(x)
	if a >= 6 {
		return math.Copysign(1, x)
	}
	z := float64(a * a)
	term := a
	sum := a
	for n := 1; term > float64(sum*0x1p-54); n++ {
		term = float64(term*float64(2*z)) / float64(2*n+1)
		sum += term
	}
	const twoOverRootPi = 1.1283791670955126
	return math.Copysign(min(float64(float64(twoOverRootPi*kernels.Exp(-z))*sum), 1), x)
}

// normalMass returns the probability that a normal variable lies between low and high.
func normalMass(mean, deviation, low, high float64) float64 {
	at := func(x float64) float64 { return erf(float64((x - mean) / float64(deviation*math.Sqrt2))) }
	return float64(0.5 * (at(high) - at(low)))
}

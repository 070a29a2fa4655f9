//go:build !arm64

package kernels

import "math"

const (
	droppedBits = 1<<29 - 1 // the bits of a float64 that a normal float32 lacks
	midpoint    = 1 << 28   // their value halfway between two float32 numbers
)

// fmaF32 emulates the instruction. It adds the float64 product, which is exact, with rounding to odd. The second rounding
// then gives the right result (Boldo and Melquiond 2008).
//
// It rounds the float64 sum directly, unless it may lie halfway between two float32 numbers. In that case it computes the
// error e of the sum exactly (TwoSum). If e is not zero and the sum's last bit is even, it moves the sum to its odd neighbour on
// the side of the exact result.
func fmaF32(x, y, z float32) float32 {
	p := float64(float64(x) * float64(y))
	c := float64(z)
	s := p + c
	bits := math.Float64bits(s)
	if bits&droppedBits != midpoint && math.Abs(s) >= 0x1p-126 {
		return float32(s)
	}
	b := s - p
	e := (p - (s - b)) + (c - b)
	if e == 0 || e != e {
		return float32(s) // exact, or not finite
	}
	if bits&1 == 0 {
		if (e > 0) == (s > 0) {
			bits++
		} else {
			bits--
		}
	}
	return float32(math.Float64frombits(bits))
}

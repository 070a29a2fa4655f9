package rekt

import "cohort/kernels"

// forgettingBounds returns the lower bound of the pause bucket of each row of the tensor F.
func forgettingBounds() []int64 { return pauses[len(pauses)-forgetRows:] }

// ClearUnsupported sets the forgetting weights of the unsupported pause buckets to 0.
func (architecture) ClearUnsupported(p *kernels.Params, d kernels.DefaultForgetting) {
	h := p.Shape.Hidden
	forget := viewOf(p.Shape, p.Data).forget
	for stream, supported := range [streams]int64{d.Student, d.Skill, d.Item} {
		for row, bound := range forgettingBounds() {
			if bound > supported {
				clear(forget[stream][row*h:][:h])
			}
		}
	}
}

// DefaultAmounts returns what the default adds to the amount forgotten, for each bucket of the pause on the skill. The amount is
// the number of half-lives from the start of the last supported bucket to the start of the bucket.
func DefaultAmounts(d kernels.DefaultForgetting) []float32 {
	amounts := make([]float32, pauseRows+forgetRows)
	supported := int64(0)
	for row, bound := range forgettingBounds() {
		if bound <= d.Skill {
			supported = bound
		}
		amounts[pauseRows+row] = float32(float64(bound-supported) / float64(d.HalfLife))
	}
	return amounts
}

// SetDefaultForgetting makes the lane's predictions include DefaultAmounts. The predictor's weights must have passed through
// d.ClearUnsupported.
func (l *Lane) SetDefaultForgetting(d kernels.DefaultForgetting) {
	copy(l.defaultForgotten[:], DefaultAmounts(d))
}

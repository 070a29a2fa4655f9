package rekt

import "cohort/kernels"

// DefaultForgetting replaces the forgetting of a model with Shape.Floor for the pauses that its training data does not
// support. The weights for these pauses are still near their initial values. All fields are in milliseconds.
type DefaultForgetting struct {
	// Student, Skill and Item are the longest supported pauses of the three streams, or -1 if no pause is supported.
	Student int64 `json:"student_ms"`
	Skill   int64 `json:"skill_ms"`
	Item    int64 `json:"item_ms"`
	// HalfLife is the unsupported pause on a skill that, by itself, takes a logit halfway to the floor. It must be positive.
	HalfLife int64 `json:"half_life_ms"`
}

// forgettingBounds returns the lower bound of the pause bucket of each row of the tensor F.
func forgettingBounds() []int64 { return pauses[len(pauses)-forgetRows:] }

// ClearUnsupported sets the forgetting weights of the unsupported pause buckets to 0.
func (d DefaultForgetting) ClearUnsupported(p *kernels.Params) {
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

// Amounts returns what the default adds to the amount forgotten, for each bucket of the pause on the skill. The amount is
// the number of half-lives from the start of the last supported bucket to the start of the bucket.
func (d DefaultForgetting) Amounts() []float32 {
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

// SetDefaultForgetting makes the lane's predictions include d.Amounts. The predictor's weights must have passed through
// d.ClearUnsupported.
func (l *Lane) SetDefaultForgetting(d DefaultForgetting) { copy(l.defaultForgotten[:], d.Amounts()) }

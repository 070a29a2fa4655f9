package kernels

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

// forgetter is an Architecture that has weights for forgetting.
type forgetter interface {
	ClearUnsupported(p *Params, d DefaultForgetting)
}

// ClearUnsupported sets the forgetting weights of the unsupported pauses to 0, if the architecture has such weights.
func (d DefaultForgetting) ClearUnsupported(p *Params) {
	if a, ok := architectures[p.Shape.Architecture].(forgetter); ok {
		a.ClearUnsupported(p, d)
	}
}

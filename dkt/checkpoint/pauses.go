package checkpoint

import "math"

// SupportedPauses holds the longest pauses, in milliseconds, for which the training data has enough answers. A
// prediction after a longer pause is an extrapolation. A value is -1 if the training data is too small to support any
// pause.
type SupportedPauses struct {
	Student int64 `json:"student_ms"` // since the student's previous answer
	Skill   int64 `json:"skill_ms"`   // since the student's previous answer on the same skill
}

// SupportedPauses returns the model's supported pauses. Older models record only LongestPause, so they have no limit
// per skill.
func (m Model) SupportedPauses() SupportedPauses {
	if m.Pauses == nil {
		return SupportedPauses{Student: m.LongestPause, Skill: math.MaxInt64}
	}
	return *m.Pauses
}

// hasValidDefaultForgetting reports whether predictions can use m.DefaultForgetting.
func (m Model) hasValidDefaultForgetting() bool {
	return m.DefaultForgetting == nil || (m.Shape.Floor && m.DefaultForgetting.HalfLife > 0)
}

package jobfile

import "cmp"

// MasteredSpec defines when a `rekt` model reports a skill as mastered. See `cohort docs students`.
type MasteredSpec struct {
	// Right is the target accuracy for mastery, such as 0.85. The aim is that, on average, students reported to have mastered a skill
	// answer at least this fraction of their next three questions on that skill correctly. The value must be at least 0.5
	// and below 1. If no threshold fits the target, only a long run of correct answers makes a skill `learned`. Default: none.
	Right float64 `yaml:"right" json:"right,omitempty"`
}

// checkMastered checks the mastered section, and that the kind of model supports it.
func (d *decoder) checkMastered(s *Spec) {
	switch right := s.Mastered.Right; {
	case !d.has("mastered") || d.bad["model.kind"] || d.bad["mastered.right"]:
	case !s.Model.Describe().Mastery:
		d.errorAt("mastered", "is not supported by model kind %s, which does not estimate skill mastery; use kind rekt", cmp.Or(s.Model.Kind, DKT))
	case !d.has("mastered.right"):
		d.errorAt("mastered.right", "is missing: set the fraction of correct answers that counts as mastery, such as 0.85")
	case right < 0.5 || right >= 1:
		d.errorAt("mastered.right", "is %v; it must be a fraction that is at least 0.5 and less than 1", right)
	}
}

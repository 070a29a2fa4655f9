package jobfile

// MasteredSpec defines when a `rekt` model reports a skill as mastered. See `cohort docs students`.
type MasteredSpec struct {
	// Right is the accuracy that mastery promises, such as 0.85. Students who are reported to have mastered a skill get at
	// least this fraction of their next three answers on it right. The value must be at least 0.5 and below 1. Default:
	// none.
	Right float64 `yaml:"right" json:"right,omitempty"`
}

// checkMastered checks the promise, and that the kind of model can keep it.
func (d *decoder) checkMastered(s *Spec) {
	switch right := s.Mastered.Right; {
	case !d.has("mastered") || d.bad["model.kind"] || d.bad["mastered.right"]:
	case !s.Model.kind().mastery:
		d.at("mastered", "can't be promised: a model of kind %s says nothing of the mastery of a skill; one of kind rekt does", DKT)
	case !d.has("mastered.right"):
		d.at("mastered.right", "is missing: which share of the next answers is promised, such as 0.85?")
	case right < 0.5 || right >= 1:
		d.at("mastered.right", "is %v; want a share of right answers from 0.5 to below 1", right)
	}
}

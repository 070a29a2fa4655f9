package wire

import (
	"fmt"
	"slices"
)

// ForgettingMargin is how much lower the AUC of a version may be that takes the place of one which has
// learned from forgotten students. No gain is asked of it.
const ForgettingMargin = 0.005

// RetrainModel submits the job that trains a model again from the remaining data of a version. There is
// one job for the remaining data at a time.
type RetrainModel struct {
	Model      string  `json:"model"`
	Version    int     `json:"version"`
	Job        Job     `json:"job"`
	Stages     []Stage `json:"stages"`
	CheckIndex uint64  `json:"check_index"` // of the version
}

// marginGate is passed by a candidate that is at most a margin worse than its baseline.
func marginGate(margin float64, e Evaluation) GateResult {
	e.Of = e.Paired()
	r := GateResult{Name: "margin", Value: e.Of.AUC - e.Against.AUC, Bound: -margin}
	r.Pass = e.Of.AUC >= e.Against.AUC-margin
	if r.Text = fmt.Sprintf("AUC %.4f is at most %.4g below the %.4f of %s", e.Of.AUC, margin, e.Against.AUC, baselineOf(e)); !r.Pass {
		r.Text = fmt.Sprintf("AUC %.4f is more than %.4g below the %.4f of %s, which learned from students who are forgotten: "+
			"train the model on other data or settings, or have an admin promote this version with --force", e.Of.AUC, margin, e.Against.AUC, baselineOf(e))
	}
	return r
}

// CheckGates checks the gates of an evaluation stage, and the margin if it has one.
func (s *EvaluateSettings) CheckGates(e Evaluation) []GateResult {
	results := CheckGates(s.Gates, e)
	if s.Margin != 0 {
		results = append(results, explainOverlap(marginGate(s.Margin, e), e))
	}
	return results
}

// HasLearned reports whether a version has learned from a forgotten student, or may have: it is not always
// known from whom.
func (v *ModelVersion) HasLearned(s *ForgottenStudent) bool {
	return v.Remaining != nil && (len(v.Remaining.Students) == 0 || slices.Contains(v.Remaining.Students, s.ID))
}

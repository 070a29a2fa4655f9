package wire

import (
	"fmt"
	"slices"
)

// ForgettingMargin is the maximum loss of AUC that is accepted when a model is retrained without erased students. Such
// a retrained version need not be an improvement.
const ForgettingMargin = 0.005

// RetrainModel submits a job that retrains a model on a version's training data without the erased students (see
// RemainingData). Only one such job runs at a time for the same data.
type RetrainModel struct {
	Model      string  `json:"model"`
	Version    int     `json:"version"`
	Job        Job     `json:"job"`
	Stages     []Stage `json:"stages"`
	CheckIndex uint64  `json:"check_index"` // expected index of the version
}

// marginGate passes if the candidate's AUC is at most margin below the baseline's.
func marginGate(margin float64, e Evaluation) GateResult {
	e.Of = e.Paired()
	r := GateResult{Name: "margin", Value: e.Of.AUC - e.Against.AUC, Bound: -margin}
	r.Pass = e.Of.AUC >= e.Against.AUC-margin
	r.Text = fmt.Sprintf("AUC %.4f is at most %.4g below the %.4f of %s", e.Of.AUC, margin, e.Against.AUC, baselineOf(e))
	if !r.Pass {
		r.Text = fmt.Sprintf("AUC %.4f is more than %.4g below the %.4f of %s, which learned from students who are forgotten: "+
			"train the model on other data or settings, or have an admin promote this version with --force", e.Of.AUC, margin, e.Against.AUC, baselineOf(e))
	}
	return r
}

// CheckGates checks the gates of an evaluate stage, including the margin gate if Margin is set.
func (s *EvaluateSettings) CheckGates(e Evaluation) []GateResult {
	results := CheckGates(s.Gates, e)
	if s.Margin != 0 {
		results = append(results, explainOverlap(marginGate(s.Margin, e), e))
	}
	return results
}

// HasLearned reports whether the version was trained on the erased student s. It also returns true if the version was
// trained on erased students whose identity is unknown.
func (v *ModelVersion) HasLearned(s *ForgottenStudent) bool {
	return v.Remaining != nil && (len(v.Remaining.Students) == 0 || slices.Contains(v.Remaining.Students, s.ID))
}

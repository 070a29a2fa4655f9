package wire

import (
	"fmt"
	"math"
	"slices"
)

// ForgettingMargin is the loss of AUC that is always accepted when a model is retrained without erased students. Such
// a retrained version need not be an improvement. An Update has the same margin.
const ForgettingMargin = 0.005

// RetrainingName returns the name of the jobs that retrain a model without erased students.
func RetrainingName(model string) string { return "forget-" + model }

// RetrainModel submits a job that retrains a model on a version's training data without the erased students (see
// RemainingData). Only one such job runs at a time for the same data.
type RetrainModel struct {
	Model      string  `json:"model"`
	Version    int     `json:"version"`
	Job        Job     `json:"job"`
	Stages     []Stage `json:"stages"`
	CheckIndex uint64  `json:"check_index"` // expected index of the version
}

// maxMargin limits the margin of a small test set.
const maxMargin = 0.04

// noiseMargin returns the accepted loss of AUC on a test set. Adding or erasing one student changes every batch, so the new model
// differs as if it had another seed, and the confidence interval over test students does not include that noise. Between
// seeds, the AUC on n answers has a standard deviation of about 0.17/√n, and more in a very young course. The production version
// may also be the luckiest of several. The margin is therefore 1/√n, if that is more than minimum.
func noiseMargin(minimum float64, tested Measures) float64 {
	if tested.Answers == 0 {
		return minimum
	}
	seedNoise := 1 / math.Sqrt(float64(tested.Answers))
	return max(minimum, min(seedNoise, maxMargin))
}

// marginFor returns the loss of AUC that a retraining may have on a test set.
func (s *EvaluateSettings) marginFor(tested Measures) float64 {
	if !s.AllowsChance {
		return s.Margin
	}
	return noiseMargin(s.Margin, tested)
}

// marginGate passes if the candidate's AUC is at most the margin below the baseline's. With s.AllowsChance, it also passes
// if the confidence interval of the gain reaches 0: on a small course, two equally good models differ by more than the margin.
func (s *EvaluateSettings) marginGate(e Evaluation) GateResult {
	e.Of = e.Paired()
	r := notWorseGate("margin", s.marginFor(e.Of), e)
	if !r.Pass && s.AllowsChance && e.GainHigh >= 0 {
		r.Pass = true
		r.Text = fmt.Sprintf("AUC %.4f is below the %.4f of %s, but the difference may be chance", e.Of.AUC, e.Against.AUC, baselineOf(e))
		if e.GainLow < e.GainHigh { // too few test students give no interval
			r.Text += e.GainIntervalText()
		}
	}
	if !r.Pass {
		r.Text += ", which learned from students who are forgotten: " +
			"train the model on other data or settings, or have an admin promote this version with --force"
	}
	return r
}

// CheckGates checks the gates of an evaluate stage, including the margin gate if Margin is set.
func (s *EvaluateSettings) CheckGates(e Evaluation) []GateResult {
	results := CheckGates(s.Gates, e)
	if s.AllowsChance && e.Starter != nil && !e.needsEvidence() {
		relaxStarterGate(results, s.marginFor(e.Of))
	}
	if s.Margin != 0 {
		results = append(results, explainOverlap(s.marginGate(e), e))
	}
	return results
}

// relaxStarterGate applies the margin to the starter gate, which the replaced version may have passed only narrowly.
func relaxStarterGate(results []GateResult, margin float64) {
	for k := range results {
		r := &results[k]
		if r.Name == GateStarter && !r.Pass && r.Value >= r.Bound-margin {
			r.Pass = true
			r.Text = fmt.Sprintf("AUC %.4f is at most %.4g below the starter's %.4f", r.Value, margin, r.Bound)
		}
	}
}

// HasLearned reports whether the version was trained on the erased student s. It also returns true if the version was
// trained on erased students whose identity is unknown.
func (v *ModelVersion) HasLearned(s *ForgottenStudent) bool {
	if v.Remaining == nil {
		return false
	}
	_, isListed := slices.BinarySearch(v.Remaining.Students, s.ID) // the state sorts the list
	return isListed || len(v.Remaining.Students) == 0
}

// HasDeadline reports whether a version was trained on erased students, and all their erasures have deadlines. r may be nil.
func (r *RemainingData) HasDeadline() bool { return r != nil && r.Deadline != 0 }

// IsRetired reports whether an erasure has deleted the version's weights, or has replaced the version with a retrained
// version. Rollbacks skip such a version.
func (v *ModelVersion) IsRetired() bool {
	return v.Weights == ErasedFile || (v.Remaining != nil && (!v.HasWeights() || v.Remaining.Successor != 0))
}

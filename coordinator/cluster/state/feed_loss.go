package state

import (
	"encoding/json"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// neededCheck returns the comparison that must show that the run loses no answer, or nil if none is needed.
func (r *feedingRun) neededCheck() *wire.LossCheck {
	old := r.predecessor()
	if old == nil || !isHash(old.Dataset) || r.isServed() {
		return nil
	}
	returnsToSource := old.Guest && r.data.Upload == ""
	replacesUpload := old.Upload != r.data.Upload && !returnsToSource
	if !r.data.Guest && !replacesUpload {
		return nil
	}
	return &wire.LossCheck{Dataset: old.Dataset, LossBasis: wire.LossBasis{Revision: old.Revision, Strict: r.data.Guest}}
}

// keepsAnswers reports whether the run is known to lose no answer that it must keep.
func (r *feedingRun) keepsAnswers() bool {
	check := r.neededCheck()
	if check == nil {
		return true
	}
	loss := countedLoss(r.validate.Result)
	return loss.Settles(check) && loss.Answers == 0
}

// countedLoss returns the count in a validation's result, or the zero value.
func countedLoss(result json.RawMessage) wire.CountedLoss {
	var found struct {
		Validation struct {
			Lost wire.CountedLoss `json:"lost"`
		} `json:"validation"`
	}
	_ = json.Unmarshal(result, &found) // a stage need not have a result
	return found.Validation.Lost
}

// lossCheckOf returns the comparison that a stage must make, or nil. dataset is the stage's output, if that is known.
func (v *View) lossCheckOf(s *wire.Stage, dataset string) *wire.LossCheck {
	if s.Kind != stagekind.Validate {
		return nil
	}
	j, _ := v.Job(nil, s.Job)
	r := v.feedingRunOf(j)
	if r == nil || !r.isNewer() {
		return nil
	}
	r.data.Dataset = dataset
	return r.neededCheck()
}

// lacksLossCount reports whether a stage must run although it has a cached result.
func (v *View) lacksLossCount(s *wire.Stage, cached *wire.CachedResult) bool {
	check := v.lossCheckOf(s, cached.Outputs["dataset"])
	return check != nil && !countedLoss(cached.Result).Settles(check)
}

package state

import (
	"encoding/json"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// countedLoss returns the count of lost answers in a result for a job's validate stage, or the zero value.
func (v *View) countedLoss(job string, loss *wire.CountedLoss, result json.RawMessage) wire.CountedLoss {
	switch {
	case loss != nil:
		return *loss
	case v.storedFacts(job) == nil:
		return decodeLoss(result)
	}
	return wire.CountedLoss{}
}

// lossCheckOf returns the comparison that a stage must make, or nil. dataset is the stage's output, if that is known.
func (v *View) lossCheckOf(s *wire.Stage, dataset string) *wire.LossCheck {
	if s.Kind != stagekind.Validate {
		return nil
	}
	j, _ := v.Job(nil, s.Job)
	r := v.feedingRunOf(j)
	if r == nil || !r.IsNewer() {
		return nil
	}
	r.Data.Dataset = dataset
	return r.NeededCheck()
}

// lacksLossCount reports whether a stage must run although it has a cached result.
func (v *View) lacksLossCount(s *wire.Stage, cached *wire.CachedResult) bool {
	check := v.lossCheckOf(s, cached.Outputs["dataset"])
	return check != nil && !v.countedLoss(s.Job, cached.Loss, cached.Result).Settles(check)
}

package erasure

import (
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/scheduler/retrain"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// deadlineOf returns the deadline of an erasure that is requested at the given time, or 0. Times are Unix milliseconds.
func (s *Service) deadlineOf(v *state.View, requested int64) int64 {
	if s.Deadline == 0 || v.Level() < featurelevel.RoutineErasure {
		return 0
	}
	return requested + s.Deadline.Milliseconds()
}

// keepsWeights reports whether a deadline lets a version keep its weights once the findings in l are applied.
func (f *finder) keepsWeights(version *wire.ModelVersion, l wire.LearnedVersion) bool {
	changed := *version
	changed.Remaining = f.view.RemainingAfter(version, l)
	return retrain.KeepsWeights(f.view, &changed, f.now.UnixMilli())
}

// findSameWeights returns a version that still has the weights of an erased version, or 0. Training produces equal weights if the
// erased students were only in the test set.
func findSameWeights(v *state.View, erased *wire.ModelVersion) int {
	if v.Level() < featurelevel.RoutineErasure {
		return 0
	}
	for _, other := range v.Versions(nil, erased.Model) {
		if other.HasWeights() && other.WeightsHash == erased.WeightsHash {
			return other.Version
		}
	}
	return 0
}

// countErasedStudents returns the number of erased students on whom a version is known to be trained.
func countErasedStudents(version *wire.ModelVersion) int {
	if version.Remaining == nil {
		return 0
	}
	return len(version.Remaining.Students)
}

package rollout

import (
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

const (
	// reserveDivisor reserves a tenth of an erasure's period for busy workers, and for a person to repair a failed retraining.
	reserveDivisor = 10
	// reservedRuns allows for a retraining or rollout that is in progress, and for the retraining that must wait for it.
	reservedRuns = 2
)

// CutoffOf returns the time at which the replacement of a version must begin, so that its weights are deleted by the deadline.
// The version must have a deadline. Times are Unix milliseconds.
func CutoffOf(v *state.View, version *wire.ModelVersion) int64 {
	r := version.Remaining
	lead := max(r.Deadline-r.Since, 0) / reserveDivisor
	if j, ok := v.Job(nil, version.Job); ok {
		lead += reservedRuns * max(j.Ended-j.Submitted, 0)
	}
	if d, ok := v.Deployment(nil, version.Model); ok && d.Status != wire.Ended {
		lead += keepOthers
		if d.Spec.Strategy == "canary" { // a job ends before its canary
			lead += reservedRuns * int64(len(d.Spec.Canary)) * d.Spec.HoldMS()
		}
	}
	return r.Deadline - lead
}

// hasReachedCutoff reports whether a deployed version must no longer be kept for a rollback, because of an erasure's deadline.
func (r *rollout) hasReachedCutoff(n int) bool {
	version, ok := r.v.Version(nil, r.d.Model, n)
	return ok && version.Remaining.HasDeadline() && r.isDue(CutoffOf(r.v, version))
}

package erasure

import (
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// IsDue reports whether Find may find something: a student is not erased yet, or a version that has learned
// from one needs its weights no longer, or deferred MLflow runs can be erased.
func IsDue(v *state.View) bool {
	if hasRunsToErase(v) {
		return true
	}
	for _, s := range v.ForgottenStudents(nil) {
		if isPending(v, s) {
			return true
		}
	}
	for _, m := range v.AllVersions() {
		if m.Remaining != nil && m.HasWeights() && v.VersionInUse(m) == "" {
			return true
		}
	}
	return false
}

// isPending reports whether a student's erasure is unfinished. One that was finished below wire.LevelSafeguards has left
// the id in file names.
func isPending(v *state.View, s *wire.ForgottenStudent) bool {
	return s.Erased == 0 || !s.Redacted && v.Level() >= wire.LevelSafeguards
}

// HasUploads reports whether a job that has ended read a file from which forgotten students were left out: the
// file still has them.
func HasUploads(v *state.View) bool {
	for _, j := range v.Jobs(nil, 0) {
		if isReading(j) {
			continue
		}
		for _, s := range v.Stages(nil, j.ID) {
			for name, hash := range inputsOf(s) {
				if isUpload(s, name) && lake.ValidHash(hash) && wire.LeftOutForgotten(s.Result) {
					return true
				}
			}
		}
	}
	return false
}

package expand

import (
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
)

// withExclusions adds the answers that had a wrong answer key to data.exclude. It takes them from the resolutions of
// the answers that the job reads. It returns spec unchanged if v is nil or the job does not apply exclusions.
//
// The exclusions belong in the job file, because reproduction, retraining after an erasure and erasure certificates all
// start from it.
func withExclusions(spec jobfile.Spec, v *state.View) jobfile.Spec {
	if v == nil || !spec.AppliesExclusions() {
		return spec
	}
	model := spec.Register.Model
	course := courseSettings(spec)
	if spec.Kind == "score" {
		set := ScoreSettings(spec)
		model = set.Model
		if version, ok := v.ScoredVersion(set); ok {
			course = version.CourseSettings
		}
		if set.Attempts != nil { // the job's own setting selects the attempts
			course.KeepHistory = set.Attempts.KeepHistory
		}
	}

	exclusions := slices.Clone(spec.Data.Exclude)
	for _, e := range v.Resolutions(nil, state.JobReader(model, course)).Exclusions() {
		if !slices.Contains(exclusions, e) {
			exclusions = append(exclusions, e)
		}
	}
	spec.Data.Exclude = exclusions
	return spec
}

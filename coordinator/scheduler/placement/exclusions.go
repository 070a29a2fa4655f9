package placement

import (
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
)

// withExclusions returns spec with the wrong keys that are resolved for its model or course. The job file is the run's record of
// them: reproduction, retraining after an erasure and erasure certificates all start from it. v may be nil.
func withExclusions(spec jobfile.Spec, v *state.View) jobfile.Spec {
	if v == nil || !spec.AppliesExclusions() {
		return spec
	}
	model := spec.Register.Model
	course := spec.Course
	if spec.Kind == "score" {
		set := ScoreSettings(spec)
		model = set.Model
		if version, ok := v.ScoredVersion(set); ok {
			course = version.Course
		}
	}
	all := slices.Clone(spec.Data.Exclude)
	for _, e := range v.Resolutions(model, course).Exclusions() {
		if !slices.Contains(all, e) {
			all = append(all, e)
		}
	}
	spec.Data.Exclude = all
	return spec
}

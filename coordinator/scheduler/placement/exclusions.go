package placement

import (
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
)

// withExclusions returns spec with data.exclude extended by the answers that had a wrong answer key, as resolved for its
// model or course. The exclusions belong in the job file, because reproduction, retraining after an erasure and erasure
// certificates all start from it. v may be nil.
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

	exclusions := slices.Clone(spec.Data.Exclude)
	for _, e := range v.Resolutions(model, course).Exclusions() {
		if !slices.Contains(exclusions, e) {
			exclusions = append(exclusions, e)
		}
	}
	spec.Data.Exclude = exclusions
	return spec
}

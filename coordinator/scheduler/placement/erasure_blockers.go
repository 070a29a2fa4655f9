package placement

import (
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// BlockingVersions returns the versions whose weights delay an erasure certificate, ordered by model and version. It
// follows the rules of LearnedModels, but visits each version once for all students.
func BlockingVersions(v *state.View) []wire.BlockingVersion {
	blocking := []wire.BlockingVersion{}
	uncertified := v.ErasureSummary(nil).Uncertified
	if len(uncertified) == 0 {
		return blocking
	}
	for _, m := range v.Models(nil) {
		blocking = append(blocking, blockingVersionsOf(v, m, uncertified)...)
	}
	return blocking
}

// blockingVersionsOf returns the blocking versions of one model.
func blockingVersionsOf(v *state.View, m *wire.Model, uncertified []*wire.ForgottenStudent) (blocking []wire.BlockingVersion) {
	affected := slices.DeleteFunc(v.Versions(nil, m.Name), func(version *wire.ModelVersion) bool { return version.Remaining == nil })
	isListed := func(student *wire.ForgottenStudent) bool { // a certificate that lists the model describes its production version
		return slices.ContainsFunc(affected, func(version *wire.ModelVersion) bool { return version.HasLearned(student) })
	}
	for _, version := range affected {
		reason := whyWeightsRemain(v, version)
		if reason == "" {
			continue
		}
		var records []string
		for _, student := range uncertified {
			awaitsProduction := version.Version == m.Production && awaitsOtherErasures(student, version)
			if version.HasLearned(student) || (awaitsProduction && isListed(student)) {
				records = append(records, student.ID)
			}
		}
		if len(records) > 0 {
			blocking = append(blocking, wire.BlockingVersion{Model: m.Name, Version: version.Version, Reason: reason, Records: records})
		}
	}
	return blocking
}

package placement

import (
	"maps"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// recordsByID holds erasure records.
type recordsByID map[string]*wire.ForgottenStudent

// BlockingVersions returns the versions whose weights delay an erasure certificate, ordered by model and version. It
// follows the rules of LearnedModels, but visits each version once for all students.
func BlockingVersions(v *state.View) []wire.BlockingVersion {
	blocking := []wire.BlockingVersion{}
	uncertified := recordsByID{}
	for _, student := range v.ForgottenStudents(nil) {
		if _, isCertified := v.Erasure(nil, student); !isCertified {
			uncertified[student.ID] = student
		}
	}
	if len(uncertified) == 0 {
		return blocking
	}
	for _, m := range v.Models(nil) {
		blocking = append(blocking, blockingVersionsOf(v, m, uncertified)...)
	}
	return blocking
}

// blockingVersionsOf returns the blocking versions of one model.
func blockingVersionsOf(v *state.View, m *wire.Model, uncertified recordsByID) (blocking []wire.BlockingVersion) {
	affected := slices.DeleteFunc(v.Versions(nil, m.Name), func(version *wire.ModelVersion) bool { return version.Remaining == nil })
	for _, version := range affected {
		reason := whyWeightsRemain(v, version)
		if reason == "" {
			continue
		}
		learners := []*wire.ModelVersion{version}
		if version.Version == m.Production {
			learners = affected // a certificate that lists the model describes its production version
		}
		records := slices.DeleteFunc(learnedRecords(learners, uncertified), func(id string) bool {
			return !version.HasLearned(uncertified[id]) && !awaitsOtherErasures(uncertified[id], version)
		})
		if len(records) > 0 {
			blocking = append(blocking, wire.BlockingVersion{Model: m.Name, Version: version.Version, Reason: reason, Records: records})
		}
	}
	return blocking
}

// learnedRecords returns the sorted IDs of the uncertified erasures for which HasLearned is true in any of the versions.
func learnedRecords(versions []*wire.ModelVersion, uncertified recordsByID) []string {
	learned := map[string]bool{}
	for _, version := range versions {
		if len(version.Remaining.Students) == 0 { // the students are unknown
			return slices.Sorted(maps.Keys(uncertified))
		}
		for _, id := range version.Remaining.Students {
			if uncertified[id] != nil {
				learned[id] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(learned))
}

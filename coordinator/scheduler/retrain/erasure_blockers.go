package retrain

import (
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// blocker is a version that was trained on erased students, and still has its weights.
type blocker struct {
	version      *wire.ModelVersion
	reason       string
	isProduction bool
	affected     []*wire.ModelVersion // the model's versions that were trained on erased students
}

// findBlockers returns the blockers, ordered by model and version. It returns nil if every erasure has its certificate.
func findBlockers(v *state.View) (blockers []blocker) {
	if len(v.ErasureSummary(nil).Uncertified) == 0 {
		return nil
	}
	for _, m := range v.Models(nil) {
		affected := slices.DeleteFunc(v.Versions(nil, m.Name), func(version *wire.ModelVersion) bool { return version.Remaining == nil })
		for _, version := range affected {
			if reason := whyWeightsRemain(v, version); reason != "" {
				isProduction := version.Version == m.Production
				blockers = append(blockers, blocker{version: version, reason: reason, isProduction: isProduction, affected: affected})
			}
		}
	}
	return blockers
}

// delays reports whether a student's certificate waits for the blocker. It follows the rules of LearnedModels.
func (b blocker) delays(student *wire.ForgottenStudent) bool {
	if b.version.HasLearned(student) {
		return true
	}
	// A certificate that lists the model describes its production version.
	hasLearned := func(version *wire.ModelVersion) bool { return version.HasLearned(student) }
	return b.isProduction && awaitsOtherErasures(student, b.version) && slices.ContainsFunc(b.affected, hasLearned)
}

// BlockingVersions returns the versions whose weights delay an erasure certificate, ordered by model and version. Its cost
// grows with the product of the versions and the waiting students, so frequent work uses BlockingReasons or DueErasures.
func BlockingVersions(v *state.View) []wire.BlockingVersion {
	blocking := []wire.BlockingVersion{}
	for _, b := range findBlockers(v) {
		entry := wire.BlockingVersion{Model: b.version.Model, Version: b.version.Version, Reason: b.reason}
		for _, student := range v.ErasureSummary(nil).Uncertified {
			if b.delays(student) {
				entry.Records = append(entry.Records, student.ID)
			}
		}
		if len(entry.Records) > 0 {
			blocking = append(blocking, entry)
		}
	}
	return blocking
}

// BlockingReasons says, for each version that delays the certificate of one of the students, why its weights remain.
func BlockingReasons(v *state.View, students []*wire.ForgottenStudent) (reasons []string) {
	for _, b := range findBlockers(v) {
		if slices.ContainsFunc(students, b.delays) {
			reasons = append(reasons, b.reason)
		}
	}
	return reasons
}

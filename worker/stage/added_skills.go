package stage

import (
	"context"

	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/quality"
	"cohort/worker/loss"
)

// Without revisions, a record that corrects a skill adds that skill to its answer. A dataset does not show when a skill arrived,
// so extractions count such answers, and the drift check compares the counts of two runs.

// countsAddedSkills reports whether the source may send corrections that the mapping cannot recognize.
func (x *extractor) countsAddedSkills() bool {
	isAppended := x.source.Kind == "kafka" || x.source.Kind == "lake"
	return isAppended && x.a.Level >= featurelevel.Revisions && x.made.RevisedBy == "" && !x.isUncorrected()
}

// sumAddedSkills returns an extraction's count. base is nil if no earlier extraction has shown how the source orders its records.
func sumAddedSkills(base *lake.AddedSkills, found lake.AddedSkillCounts, events int64, isIncrement bool) *lake.AddedSkills {
	sum := &lake.AddedSkills{Answers: found.Stored, IsScattered: quality.IsMany(found.Scattered, events)}
	if base == nil {
		return sum
	}
	sum.IsScattered = sum.IsScattered || base.IsScattered
	switch {
	case !base.IsScattered:
		sum.Answers += found.Scattered
	case !isIncrement: // a reread finds the earlier corrections again, unless the source was repaired
		sum.Answers += min(found.Scattered, base.Answers)
	}
	if isIncrement {
		sum.Answers += base.Answers
	}
	return sum
}

// findAddedSkills returns the answers that have gained a skill since the last validated extraction.
func (v *validation) findAddedSkills(ctx context.Context) (added quality.AddedSkills, err error) {
	if v.extraction.AddedSkills == nil || !lake.ValidHash(v.a.Previous) {
		return added, nil
	}
	previous, err := lake.ReadExtraction(ctx, v.env.Blobs, v.a.Previous)
	if loss.IsGone(err) {
		return added, nil
	}
	if err != nil {
		return added, err
	}
	added = quality.AddedSkills{Answers: v.extraction.AddedSkills.Answers, NewRows: v.extraction.Kept - previous.Kept}
	if previous.AddedSkills != nil {
		added.Answers -= previous.AddedSkills.Answers
	}
	return added, nil
}

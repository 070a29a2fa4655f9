package stage

import (
	"context"
	"errors"
	"fmt"

	"cohort/coordinator/cron"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/source"
	"cohort/worker/task"
)

// recordsGaps reports whether the extraction continues after records that have expired unread.
func (x *extractor) recordsGaps() bool {
	return x.a.Level >= featurelevel.RecordedGaps && x.keepsAnswers()
}

// recordGap adds the gap of a plan to the gaps of its base. source.accept_gap accepts all of them.
func (x *extractor) recordGap(base *lake.Extraction, plan *lake.Plan) {
	x.made.Gap = base.Gap + plan.Gap
	unaccepted := base.UnacceptedGap + plan.Gap
	switch {
	case !x.source.AcceptGap:
		x.made.UnacceptedGap = unaccepted
	case unaccepted > 0:
		x.warnings = append(x.warnings, fmt.Sprintf("accepted a gap: %d records expired before they were read", unaccepted))
	}
}

// acceptsRecordedGap reports whether the run accepts a gap of its base. It must then store an extraction even without new records.
func (x *extractor) acceptsRecordedGap(ctx context.Context) (bool, error) {
	if !x.source.AcceptGap {
		return false, nil
	}
	base, err := lake.ReadExtraction(ctx, x.env.Blobs, x.in["base"])
	if err != nil {
		return false, err
	}
	return base.UnacceptedGap > 0, nil
}

// refuseUnacceptedGap fails a validation. The extract stage must not fail, because a failed stage stores nothing.
func refuseUnacceptedGap(e *lake.Extraction) error {
	if e.UnacceptedGap == 0 {
		return nil
	}
	text := fmt.Sprintf("%d records expired unread, because the topic's retention deleted them. The other records are stored. %s",
		e.UnacceptedGap, wire.AdviceAfterGap)
	return &dataplane.InputError{File: "kafka", Text: text}
}

// maxReplans limits how often a task plans again, in case retention deletes records faster than the task reads them.
const maxReplans = 3

// extractReadable runs the extraction. If retention deletes planned records first, no attempt can read the committed plan. It then
// reads a new plan, whose gap includes those records. Only the task's result publishes that plan.
func (e *sourceEdit) extractReadable(ctx context.Context, env task.Env, a wire.Assignment) (wire.TaskResult, error) {
	mayReplan := a.Level >= featurelevel.RecordedGaps && e.current.Source.Kind == "kafka" && e.base != ""
	for replans := 0; ; replans++ {
		r, err := runExtractAndCompareRules(ctx, env, a, e.mode, e.leader)
		fault, isFault := errors.AsType[*dataplane.InputError](err)
		if !mayReplan || !isFault || !fault.Expired || replans == maxReplans {
			return r, err
		}
		a.Stage.Plan = ""
		env.Commit = func(_ context.Context, plan string) (string, bool, error) { return plan, false, nil }
	}
}

// warnOfRetention warns if a single missed run of the job's schedule can cause a gap.
func (x *extractor) warnOfRetention(ctx context.Context, src source.Source) {
	if s, ok := src.(source.GapCounter); ok && x.a.Cron != "" {
		x.warnings = append(x.warnings, s.WarnOfRetention(ctx, cron.LongestInterval(x.a.Cron))...)
	}
}

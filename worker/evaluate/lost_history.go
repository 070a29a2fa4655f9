package evaluate

import (
	"context"
	"errors"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/source"
	"cohort/worker/loss"
)

// addLostHistory adds a warning if the candidate would serve shorter histories than the version in production.
func (out *evaluateResult) addLostHistory(ctx context.Context, c *comparison) error {
	if c.a.Level < featurelevel.TrainingWindows {
		return nil
	}
	lost, err := c.findLostHistory(ctx)
	if errors.Is(err, lake.ErrNotFound) || errors.Is(err, loss.ErrOtherMask) { // there is nothing to compare with
		return nil
	}
	if err != nil {
		return fmt.Errorf("compare the students' histories with those in production: %w", err)
	}
	if lost.Answers > 0 {
		out.Evaluation.LostHistory = &lost
		out.Warnings = append(out.Warnings, lost.Warning())
		c.env.Logger.Warn("the version shortens students' histories", "answers", lost.Answers, "students", lost.Students)
	}
	return nil
}

// findLostHistory compares the candidate's dataset with that of the version in production.
func (c *comparison) findLostHistory(ctx context.Context) (none wire.LostHistory, err error) {
	m, err := readLineage(ctx, c.env.Blobs, c.a.Production)
	if err != nil || m.Dataset == "" || m.Dataset == wire.ErasedFile {
		return none, err
	}
	if hasOnlyAttempts(ctx, c.env.Blobs, m.Extraction) {
		return none, nil
	}
	counter := loss.Counter{Blobs: c.env.Blobs, Erased: c.env.Forgotten}
	return counter.Count(ctx, m.Dataset, c.data.Set.Dataset)
}

// hasOnlyAttempts reports whether an extraction is known to have read only the attempt log, whose answers stay in the
// histories whatever a later dataset has.
func hasOnlyAttempts(ctx context.Context, b lake.Blobs, extraction string) bool {
	if !lake.ValidHash(extraction) {
		return false
	}
	e, err := lake.ReadExtraction(ctx, b, extraction)
	if err != nil || e.Plan == "" || e.JoinsByIdentity {
		return false
	}
	plan, err := lake.ReadPlan(ctx, b, e.Plan)
	return err == nil && source.IsAttemptPlan(plan.Source)
}

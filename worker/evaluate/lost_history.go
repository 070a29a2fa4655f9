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
	"cohort/worker/team"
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
	return c.countLost(ctx, m.Dataset)
}

// countLost returns the answers of production's dataset that the candidate's dataset lacks. It counts them only once. The error is
// lake.ErrNotFound if a file is missing.
func (c *comparison) countLost(ctx context.Context, dataset string) (wire.LostHistory, error) {
	if c.lost == nil {
		count, err := c.countLostByPart(ctx, dataset)
		if err != nil {
			return wire.LostHistory{}, err
		}
		c.lost = &count
	}
	if c.lost.IsGone {
		return wire.LostHistory{}, lake.ErrNotFound
	}
	return c.lost.Lost, nil
}

func (c *comparison) countLostByPart(ctx context.Context, dataset string) (loss.Count, error) {
	datasets, err := loss.Open(ctx, c.env.Blobs, dataset, c.data.Set.Dataset)
	if err != nil {
		return loss.Count{}, err
	}
	counter := loss.Counter{Blobs: c.env.Blobs, Erased: c.env.Forgotten}
	costs := datasets.Costs()
	counts := make([]loss.Count, len(costs))
	err = c.runByPart(ctx, costs, func(p *team.Plan, k int) {
		team.AddPart(p, int(costs[k]), &counts[k], func() (loss.Count, error) { return counter.CountPart(ctx, datasets, k) })
	})
	return loss.Sum(counts), err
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

package stage

import (
	"context"
	"errors"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/exclusion"
	"cohort/dataplane/lake"
	"cohort/worker/loss"
)

// countLoss compares the validated dataset with the model's current dataset. It returns nil if check is nil, or if a strict
// check cannot match the students.
func (v *validator) countLoss(ctx context.Context, check *wire.LossCheck) (counted *wire.CountedLoss, err error) {
	if check == nil {
		return nil, nil
	}
	counter := loss.Counter{Blobs: v.env.Blobs, Erased: v.env.Forgotten}
	if !check.Strict {
		counter.Ignores = v.leavesOut
	}
	v.env.Progress(wire.Progress{Message: "comparing with the answers that are served"})
	lost, err := counter.Count(ctx, check.Dataset, v.out["dataset"])
	switch {
	case errors.Is(err, loss.ErrOtherMask) && check.Strict:
		return nil, nil
	case errors.Is(err, loss.ErrOtherMask): // the feed keeps the dataset of each mask key
	case errors.Is(err, lake.ErrNotFound), errors.Is(err, lake.ErrWrittenOff):
		return &wire.CountedLoss{LossBasis: check.LossBasis, Missing: fmt.Sprintf("%.16s", check.Dataset)}, nil
	case err != nil:
		return nil, fmt.Errorf("compare with the answers that are served: %w", err)
	}
	if lost.Answers > 0 {
		v.env.Logger.Warn("the dataset lacks answers that are served", "answers", lost.Answers, "students", lost.Students)
	}
	return &wire.CountedLoss{LossBasis: check.LossBasis, LostHistory: lost}, nil
}

// leavesOut reports whether the run's time range or data.exclude leaves an event out.
func (v *validator) leavesOut(e *dataplane.Event) bool { return v.bounds.Outside(e) || v.isExcluded(e) }

func (v *validator) isExcluded(e *dataplane.Event) bool {
	return exclusion.Set(v.s.Exclude).Covers(e.Item, v.extraction.AnswerTime(e.Time))
}

package stage

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/worker/task"
)

// findCut returns the time that separates the training answers from the test answers, or nil if the split is not by
// time.
func findCut(ctx context.Context, env task.Env, dataset string, split *wire.Split) (*lake.Cut, error) {
	if split == nil || !split.ByTime() {
		return nil, nil
	}
	if split.Time.From != 0 {
		return cutAtDate(ctx, env, dataset, split.Time.From)
	}
	span := time.Duration(split.Time.Span) * time.Millisecond
	cut, err := lake.FindCut(ctx, env.Blobs, dataset, span, split.Time.Fraction)
	switch {
	case errors.Is(err, lake.ErrNoClock):
		return nil, task.Inputf("split.test is a duration, but the answers' times are sequence numbers, not dates: " +
			"set split.test to a fraction such as 0.2, or map data.columns.time to a column of dates")
	case errors.Is(err, lake.ErrNothingBefore) && span > 0:
		return nil, emptySplitf("split.test leaves no answers for training, because all answers are within %g days of the newest answer: "+
			"set a shorter duration, or a fraction such as 0.2", span.Hours()/24)
	case errors.Is(err, lake.ErrNothingBefore):
		return nil, emptySplitf("split.by is time, but all answers have the same time: check data.columns.time, or split by student")
	case err != nil:
		return nil, fmt.Errorf("find the cutoff time of the split: %w", err)
	}
	env.Logger.Info("split by time", "cut", wire.TimeCut(*cut).String(), "answers_before", cut.Before, "answers_after", cut.After)
	return cut, nil
}

// cutAtDate returns the cut whose test set holds the answers at or after the given time, in Unix microseconds.
func cutAtDate(ctx context.Context, env task.Env, dataset string, from int64) (*lake.Cut, error) {
	date := time.UnixMicro(from).UTC().Format(time.RFC3339)
	cut, err := lake.CutBefore(ctx, env.Blobs, dataset, from)
	switch {
	case errors.Is(err, lake.ErrNoClock):
		return nil, task.Inputf("split.test is a date, but the answers' times are sequence numbers, not dates: " +
			"set split.test to a fraction such as 0.2, or map data.columns.time to a column of dates")
	case errors.Is(err, lake.ErrNothingBefore):
		return nil, emptySplitf("split.test leaves no answers for training, because no answer is before %s: set a later date", date)
	case errors.Is(err, lake.ErrNothingAfter):
		return nil, emptySplitf("split.test leaves no answers for testing, because all answers are before %s: set an earlier date", date)
	case err != nil:
		return nil, fmt.Errorf("find the cutoff time of the split: %w", err)
	}
	return cut, nil
}

// emptySplitError is an input error that more data can resolve: a cut leaves no answers on one of its sides.
type emptySplitError struct{ text string }

func emptySplitf(format string, args ...any) error {
	return &emptySplitError{fmt.Sprintf(format, args...)}
}

func (e *emptySplitError) Error() string { return e.Unwrap().Error() }
func (e *emptySplitError) Unwrap() error { return task.Inputf("%s", e.text) }

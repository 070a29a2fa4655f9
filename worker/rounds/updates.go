package rounds

import (
	"context"
	"errors"

	"cohort/coordinator/wire"
	"cohort/worker/task"
)

// ErrReplaced ends a member's participation in a round that a newer round has replaced.
var ErrReplaced = errors.New("a newer round has replaced this round")

// cancelWhenReplaced waits for a round that is newer than the given number, and then calls cancel with ErrReplaced. If
// the newer round allows a graceful switch (Orderly), it does not cancel as long as mustStay reports that peers depend on
// this member. It returns after cancelling, or when ctx ends.
func cancelWhenReplaced(
	ctx context.Context, u *task.Updates, number uint64, mustStay func() bool, cancel context.CancelCauseFunc,
) {
	for {
		r, _, changed := u.Latest()
		if r.Number > number {
			finishesStep := r.Orderly && mustStay()
			if !finishesStep {
				cancel(ErrReplaced)
				return
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// RecalledError reports that a task has left its stage because it was recalled.
type RecalledError struct {
	Reason string
	Next   wire.Round // the round that continues without the task, if the task took part in rounds
}

func (e *RecalledError) Error() string { return e.Reason }

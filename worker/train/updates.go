package train

import (
	"context"
	"errors"

	"cohort/worker/task"
)

// errReplaced ends a member's participation in a round that a newer round has replaced.
var errReplaced = errors.New("a newer training round has replaced this round")

// cancelWhenReplaced waits for a round that is newer than the given number, and then calls cancel with errReplaced. If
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
				cancel(errReplaced)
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

// RecalledError reports that a task left training because it was recalled, and gives the reason.
type RecalledError struct{ Reason string }

func (e *RecalledError) Error() string { return e.Reason }

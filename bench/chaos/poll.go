package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cohort/dataplane/support/poll"
)

// pollInterval is the pause between the requests that wait for a change in a cluster.
const pollInterval = 50 * time.Millisecond

// slowPollInterval is long, so that polling adds little to a benchmark's measured CPU time.
const slowPollInterval = 250 * time.Millisecond

// PollUntil calls done until it returns true or an error. It fails if a node has exited.
func (c *Cluster) PollUntil(ctx context.Context, what string, done func() (bool, error)) error {
	var failure error
	timeout := poll.Every(slowPollInterval).Wait(ctx, func() (ok bool) {
		ok, failure = done()
		if !ok && failure == nil && slices.ContainsFunc(c.IDs(), c.Exited) {
			failure = errors.New("a node has exited")
		}
		return ok || failure != nil
	})
	if err := cmp.Or(failure, timeout); err != nil {
		return fmt.Errorf("wait for %s: %w", what, err)
	}
	return nil
}

package chaos

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cohort/dataplane/support/sleep"
)

// slowPollInterval is long, so that polling adds little to a benchmark's measured CPU time.
const slowPollInterval = 250 * time.Millisecond

// PollUntil calls done until it returns true or an error. It fails if a node has exited.
func (c *Cluster) PollUntil(ctx context.Context, what string, done func() (bool, error)) error {
	for {
		ok, err := done()
		switch {
		case err != nil:
			return fmt.Errorf("wait for %s: %w", what, err)
		case ok:
			return nil
		case slices.ContainsFunc(c.IDs(), c.Exited):
			return fmt.Errorf("wait for %s: a node has exited", what)
		case !sleep.For(ctx, slowPollInterval):
			return fmt.Errorf("wait for %s: %w", what, ctx.Err())
		}
	}
}

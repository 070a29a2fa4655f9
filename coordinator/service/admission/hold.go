package admission

import (
	"context"
	"time"

	"cohort/dataplane/support/sleep"
)

const (
	// rejectionDelay is the minimum time from a request's arrival to its rejection.
	rejectionDelay = time.Second
	// maxHeld limits the delayed rejections. A client without a bounded pool opens a connection for each of them.
	maxHeld = 4096
)

// HoldRejection delays the rejection of a request that arrived at the given time. The wait costs no CPU time, and limits each
// connection to one rejected request per rejectionDelay. Prompt rejections would use the CPU time that the admitted requests
// and the lease renewals need.
func (c *Controller) HoldRejection(ctx context.Context, arrived time.Time) {
	defer c.held.Add(-1)
	if c.held.Add(1) <= maxHeld {
		sleep.For(ctx, rejectionDelay-time.Since(arrived))
	}
}

package admission

import (
	"context"
	"time"

	"cohort/dataplane/support/sleep"
)

const (
	// rejectionDelay is the minimum time from a request's arrival to its rejection.
	rejectionDelay = time.Second
	// Each held rejection lengthens the next one by delayPerHeld, because a flood's cost is its number of connections divided by
	// the delay. With a longer maxRejectionDelay, clients would time out and reconnect.
	delayPerHeld      = 2 * time.Millisecond
	maxRejectionDelay = 2 * time.Second
	// maxHeld limits the delayed rejections. A client without a bounded pool opens a connection for each of them.
	maxHeld = 4096
)

// HoldRejection delays the rejection of a request that arrived at the given time. The wait costs no CPU time, and limits each
// connection to one rejected request per rejectionDelay. Prompt rejections would use the CPU time that the admitted requests
// and the lease renewals need.
func (c *Controller) HoldRejection(ctx context.Context, arrived time.Time) {
	defer c.held.Add(-1)
	others := c.held.Add(1) - 1
	if others < maxHeld {
		delay := min(rejectionDelay+time.Duration(others)*delayPerHeld, maxRejectionDelay)
		sleep.For(ctx, delay-time.Since(arrived))
	}
}

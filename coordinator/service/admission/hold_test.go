package admission

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// timeToReject returns how long a rejection is held, in simulated time.
func timeToReject(ctx context.Context, c *Controller, queued time.Duration) time.Duration {
	start := time.Now()
	c.HoldRejection(ctx, start.Add(-queued))
	return time.Since(start)
}

func TestHoldRejection_EndsASecondAfterTheArrival(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name     string
		queued   time.Duration
		patience time.Duration // until the client disconnects
		want     time.Duration
	}{
		{name: "new request", patience: time.Minute, want: rejectionDelay},
		{name: "request that has waited", queued: maxWait, patience: time.Minute, want: 0},
		{name: "client that leaves", patience: rejectionDelay / 2, want: rejectionDelay / 2},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), tc.patience)
				defer cancel()
				if got := timeToReject(ctx, newController(1), tc.queued); got != tc.want {
					t.Errorf("rejected after %v, want %v", got, tc.want)
				}
			})
		})
	}
}

func TestHoldRejection_LengthensWithTheFlood(t *testing.T) {
	t.Parallel()
	for held, want := range map[int64]time.Duration{250: 1500 * time.Millisecond, 2000: maxRejectionDelay} {
		synctest.Test(t, func(t *testing.T) {
			c := newController(1)
			c.held.Store(held)
			if got := timeToReject(t.Context(), c, 0); got != want {
				t.Errorf("with %d held: rejected after %v, want %v", held, got, want)
			}
		})
	}
}

func TestHoldRejection_BoundsHeldRejections(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newController(1)
		var held sync.WaitGroup
		for range maxHeld {
			held.Go(func() { timeToReject(t.Context(), c, 0) })
		}
		synctest.Wait()
		if got := timeToReject(t.Context(), c, 0); got != 0 {
			t.Errorf("one rejection too many took %v, want no delay", got)
		}
		held.Wait()
		if got := timeToReject(t.Context(), c, 0); got != rejectionDelay {
			t.Errorf("a later rejection took %v, want %v", got, rejectionDelay)
		}
	})
}

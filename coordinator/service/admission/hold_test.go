package admission

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// overloaded returns a Controller that rejects every request of the class Students until the test ends.
func overloaded(t *testing.T) *Controller {
	t.Helper()
	c := newController(1)
	for _, l := range []*limiter{c.limiters[Students], c.forwarded[Students]} {
		l.running = l.limit
		l.beginOverload(time.Now())
		for range l.shortQueue() {
			l.queue.PushBack(&waiter{})
		}
	}
	return c
}

// timeToReject returns how long a request waits for its rejection.
func timeToReject(ctx context.Context, t *testing.T, c *Controller, forwarded bool) time.Duration {
	t.Helper()
	start := time.Now()
	_, _, err := c.Admit(ctx, Students, forwarded)
	if !errors.Is(err, ErrOverloaded) {
		t.Errorf("Admit() = %v, want ErrOverloaded", err)
	}
	return time.Since(start)
}

func TestAdmit_HoldsRejections(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name      string
		forwarded bool
		patience  time.Duration // until the client disconnects
		want      time.Duration // simulated
	}{
		{name: "application", patience: time.Minute, want: rejectionDelay},
		{name: "client that leaves", patience: rejectionDelay / 2, want: rejectionDelay / 2},
		{name: "follower", forwarded: true, patience: time.Minute, want: 0},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), tc.patience)
				defer cancel()
				if got := timeToReject(ctx, t, overloaded(t), tc.forwarded); got != tc.want {
					t.Errorf("rejected after %v, want %v", got, tc.want)
				}
			})
		})
	}
}

func TestAdmit_BoundsHeldRejections(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := overloaded(t)
		var held sync.WaitGroup
		for range maxHeld {
			held.Go(func() { timeToReject(t.Context(), t, c, false) })
		}
		synctest.Wait()
		if got := timeToReject(t.Context(), t, c, false); got != 0 {
			t.Errorf("one rejection too many took %v, want no delay", got)
		}
		if got := timeToAdmit(t, c, Exempt); got != 0 {
			t.Errorf("a lease renewal waited %v behind the rejections, want no delay", got)
		}
		held.Wait()
		if got := timeToReject(t.Context(), t, c, false); got != rejectionDelay {
			t.Errorf("a later rejection took %v, want %v", got, rejectionDelay)
		}
	})
}

// Package sleep provides a cancelable sleep.
package sleep

import (
	"context"
	"time"
)

// For waits for d. It returns false if ctx has ended, which it does not wait for any longer.
func For(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-timer.C:
		return ctx.Err() == nil
	}
}

// Package sleep provides a cancelable sleep and a cancelable ticker.
package sleep

import (
	"context"
	"time"
)

// For sleeps for d, or until ctx is done. It returns false if ctx is done.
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

// Ticks yields at the given interval until ctx is done. The first tick comes after one interval. A slow loop skips ticks.
func Ticks(ctx context.Context, interval time.Duration) func(yield func() bool) {
	return func(yield func() bool) {
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
			}
			if !yield() {
				return
			}
		}
	}
}

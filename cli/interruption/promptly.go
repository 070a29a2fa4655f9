// Package interruption ends a command promptly when it is interrupted or has lost its terminal.
package interruption

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Time limits for the demo to stop its cluster.
const (
	interruptGrace = 1500 * time.Millisecond // after Ctrl-C
	abandonedGrace = 30 * time.Second        // after a hangup or a closed pipe; longer, because nobody is waiting, and unfinished tasks could recreate the deleted data directory
)

// RunPromptly runs f. Once ctx is done, it waits for f only for a grace period and then abandons it, because the
// process is about to exit.
func RunPromptly(ctx context.Context, f func(context.Context) error) error {
	done := make(chan error, 1)
	go func() {
		defer func() {
			if r := recover(); r != nil {
				done <- fmt.Errorf("internal error: %v: this is a bug", r)
			}
		}()
		done <- f(ctx)
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	grace := interruptGrace
	if Abandoned(ctx) != nil {
		grace = abandonedGrace
	}
	select {
	case err := <-done:
		return errors.Join(ctx.Err(), err)
	case <-time.After(grace):
		return ctx.Err()
	}
}

// Package poll waits for conditions in tests and benchmarks, in real or simulated time.
package poll

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cohort/dataplane/support/sleep"
)

// testTimeout is long, because tests share their cores. It is meant to stop only a test that hangs.
const testTimeout = 3 * time.Minute

var errNotYet = errors.New("the condition does not hold")

// T is the part of testing.TB that reports a timeout.
type T interface {
	Helper()
	Fatalf(format string, args ...any)
}

// A Poller specifies how often and for how long a condition is checked.
type Poller struct {
	minPause, maxPause time.Duration
	timeout            time.Duration
	hasTimeout         bool
}

// Every returns a Poller with a constant pause between checks. A check that blocks by itself needs no pause.
func Every(pause time.Duration) Poller { return Backoff(pause, pause) }

// Backoff returns a Poller whose pause grows by a tenth of the time that it has waited.
func Backoff(minPause, maxPause time.Duration) Poller {
	return Poller{minPause: minPause, maxPause: maxPause}
}

// Within returns a Poller that gives up after timeout. With a timeout of 0, it checks only once.
func (p Poller) Within(timeout time.Duration) Poller {
	p.timeout = timeout
	p.hasTimeout = true
	return p
}

// Retry calls check until it returns nil, at least once. If ctx or the Poller's timeout ends the wait, the error wraps
// the last result of check.
func (p Poller) Retry(ctx context.Context, check func() error) error {
	start := time.Now()
	for {
		err := check()
		if err == nil {
			return nil
		}
		waited := time.Since(start)
		if p.hasTimeout && waited >= p.timeout {
			return fmt.Errorf("timed out after %v: %w", p.timeout, err)
		}
		if !sleep.For(ctx, min(p.minPause+waited/10, p.maxPause)) {
			return fmt.Errorf("%w: %w", ctx.Err(), err)
		}
	}
}

// Wait is like Retry for a Boolean condition.
func (p Poller) Wait(ctx context.Context, done func() bool) error {
	return p.Retry(ctx, asCheck(done))
}

// UntilNoError fails the test unless check returns nil within the timeout, which defaults to three minutes. It ignores
// the test's context, so it also works during cleanup.
func (p Poller) UntilNoError(t T, what string, check func() error) {
	t.Helper()
	if !p.hasTimeout {
		p = p.Within(testTimeout)
	}
	if err := p.Retry(context.Background(), check); err != nil {
		t.Fatalf("waiting for %q: %v", what, err)
	}
}

// Until is like UntilNoError for a Boolean condition.
func (p Poller) Until(t T, what string, done func() bool) {
	t.Helper()
	p.UntilNoError(t, what, asCheck(done))
}

// UntilNoError calls [Poller.UntilNoError] with pauses that suit a cheap check.
func UntilNoError(t T, what string, check func() error) {
	t.Helper()
	Backoff(5*time.Millisecond, 50*time.Millisecond).UntilNoError(t, what, check)
}

// Until is like UntilNoError for a Boolean condition.
func Until(t T, what string, done func() bool) {
	t.Helper()
	UntilNoError(t, what, asCheck(done))
}

func asCheck(done func() bool) func() error {
	return func() error {
		if done() {
			return nil
		}
		return errNotYet
	}
}

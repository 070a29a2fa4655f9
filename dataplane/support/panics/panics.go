// Package panics recovers from panics in background goroutines, so that they do not crash the
// process.
//
// A panic is recovered only if the work's context carries a Reporter. The contexts of commands,
// tests and the Raft state machine carry no Reporter, so a panic there crashes the process as
// usual.
package panics

import (
	"context"
	"runtime/debug"
	"time"

	"cohort/dataplane/support/sleep"
)

// Error is a recovered panic.
type Error struct {
	Value any
	Stack []byte
}

// Error returns a message without the panic's value, which may contain student data. The Reporter logs the value.
func (e *Error) Error() string { return "internal error (panic); the node's log has the stack trace" }

// Reporter receives each recovered panic. It may be called from many goroutines.
type Reporter func(*Error)

type reporterKey struct{}

// WithReporter returns a context under which Catch and Restart recover panics and pass them to report.
func WithReporter(ctx context.Context, report Reporter) context.Context {
	return context.WithValue(ctx, reporterKey{}, report)
}

// Catch calls f and returns its error. If f panics and ctx has a Reporter, Catch reports the panic and returns an *Error.
func Catch(ctx context.Context, f func() error) (err error) {
	if report, ok := ctx.Value(reporterKey{}).(Reporter); ok {
		defer func() {
			if value := recover(); value != nil {
				e := &Error{Value: value, Stack: debug.Stack()}
				report(e)
				err = e
			}
		}()
	}
	return f()
}

// Restart calls run, and calls it again with exponential backoff after each panic. It returns when run returns or ctx ends.
func Restart(ctx context.Context, run func(context.Context)) {
	var backoff Backoff
	for {
		err := Catch(ctx, func() error {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel() // stops the goroutines that a panic leaves behind
			run(ctx)
			return nil
		})
		if err == nil || !sleep.For(ctx, backoff.Next()) {
			return
		}
	}
}

const (
	minDelay = time.Second
	maxDelay = time.Minute
	// resetAfter is how long work must run without a panic before the delay is reset to minDelay.
	resetAfter = 10 * time.Minute
)

// Backoff computes the delays between the retries of work that panics. The zero value is ready to use.
type Backoff struct {
	delay time.Duration
	last  time.Time
}

// Next records a panic and returns how long to wait before the next try.
func (b *Backoff) Next() time.Duration {
	if time.Since(b.last) > resetAfter {
		b.delay = 0
	}
	b.last = time.Now()
	b.delay = min(max(2*b.delay, minDelay), maxDelay)
	return b.delay
}

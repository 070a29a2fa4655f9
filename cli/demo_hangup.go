package cli

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"
)

// Causes with which the demo ends when nobody is left to read it. Their codes are those that a shell reports of a
// process that the signal has ended.
var (
	errHangup     = &exitError{code: 128 + int(syscall.SIGHUP), text: "the terminal is closed", quiet: true}
	errClosedPipe = &exitError{code: 128 + int(syscall.SIGPIPE), text: "the pipe is closed", quiet: true}
)

// untilAbandoned returns a context that ends when the terminal is closed, or a write meets a closed pipe. Until stop is
// called, neither ends the process, which can so clean up.
func (p *program) untilAbandoned(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	hangup := make(chan os.Signal, 1)
	if !signal.Ignored(syscall.SIGHUP) { // under nohup it is
		signal.Notify(hangup, syscall.SIGHUP)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		select {
		case <-hangup:
			cancel(errHangup)
		case <-ctx.Done():
		}
	}()
	// Closed sockets raise SIGPIPE, too, so the error of the write decides.
	pipe := make(chan os.Signal, 1)
	signal.Notify(pipe, syscall.SIGPIPE)
	for _, s := range []*sink{p.out, p.err} {
		s.onFailure(func(err error) {
			if errors.Is(err, syscall.EPIPE) {
				cancel(errClosedPipe)
			}
		})
	}
	return ctx, func() {
		cancel(nil)
		<-done
		if abandoned(ctx) == nil { // else whatever is still written must not end the process before it has its exit code
			signal.Stop(hangup)
			signal.Stop(pipe)
		}
	}
}

// abandoned returns why a context of untilAbandoned has ended, if that is because nobody is left; otherwise nil.
func abandoned(ctx context.Context) error {
	if cause := context.Cause(ctx); errors.Is(cause, errHangup) || errors.Is(cause, errClosedPipe) {
		return cause
	}
	return nil
}

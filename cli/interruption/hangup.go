package interruption

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"

	"cohort/cli/exitcode"
	"cohort/cli/session"
)

// Cancellation causes for a demo whose output can no longer be read. The exit codes match what a shell reports for a
// process that was killed by the signal.
var (
	errHangup     = &exitcode.Error{Code: 128 + int(syscall.SIGHUP), Text: "the terminal is closed", Quiet: true}
	errClosedPipe = &exitcode.Error{Code: 128 + int(syscall.SIGPIPE), Text: "the pipe is closed", Quiet: true}
)

// UntilAbandoned returns a context that is canceled when the terminal is closed or a write hits a closed pipe. It
// catches SIGHUP and SIGPIPE until stop is called, so that the process can clean up instead of being killed.
func UntilAbandoned(ctx context.Context, p *session.Session) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	hangup := make(chan os.Signal, 1)
	if !signal.Ignored(syscall.SIGHUP) { // SIGHUP is ignored under nohup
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
	// Closed sockets also raise SIGPIPE, so the signal is discarded and the write error is checked instead.
	pipe := make(chan os.Signal, 1)
	signal.Notify(pipe, syscall.SIGPIPE)
	for _, s := range []*session.Sink{p.Out, p.Err} {
		s.OnFailure(func(err error) {
			if errors.Is(err, syscall.EPIPE) {
				cancel(errClosedPipe)
			}
		})
	}
	return ctx, func() {
		cancel(nil)
		<-done
		if Abandoned(ctx) == nil { // if the output is gone, keep catching the signals, so that a later write cannot kill the process
			signal.Stop(hangup)
			signal.Stop(pipe)
		}
	}
}

// Abandoned returns the cause of ctx if it is errHangup or errClosedPipe, and nil otherwise. See UntilAbandoned.
func Abandoned(ctx context.Context) error {
	if cause := context.Cause(ctx); errors.Is(cause, errHangup) || errors.Is(cause, errClosedPipe) {
		return cause
	}
	return nil
}

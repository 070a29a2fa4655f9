package leader

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"syscall"
	"testing"
	"time"
)

func TestReachability_ReportsRepeatedFailuresUntilRecovery(t *testing.T) {
	t.Parallel()
	var failure error
	dials := 0
	r := &Reachability{Log: slog.New(slog.DiscardHandler), Dial: func(context.Context, string, string) (net.Conn, error) {
		if dials++; failure != nil {
			return nil, &net.OpError{Op: "dial", Err: failure}
		}
		near, far := net.Pipe()
		return near, far.Close()
	}}
	port, unspecified := workerPort{"w1", "w1.test:7075"}, workerPort{"w2", "[::]:7075"}
	now := time.Now()
	for k, step := range []struct {
		after         time.Duration
		failure, want error
		dials         int
	}{
		{0, nil, nil, 1},
		{probeInterval, syscall.ECONNREFUSED, nil, 1}, // not due yet
		{recheckInterval, syscall.ECONNREFUSED, nil, 2},
		{probeInterval, syscall.ECONNREFUSED, syscall.ECONNREFUSED, 3},
		{probeInterval, nil, nil, 4},
	} {
		now, failure = now.Add(step.after), step.failure
		r.checkPorts(t.Context(), []workerPort{port, port, unspecified}, now)
		if got := r.ConnectError(port.worker, port.addr); !errors.Is(got, step.want) || dials != step.dials {
			t.Errorf("step %d: got %v after %d dials, want %v after %d", k, got, dials, step.want, step.dials)
		}
	}
	if got := r.ConnectError(unspecified.worker, unspecified.addr); !errors.Is(got, errUnspecified) {
		t.Errorf("got %v, want %v", got, errUnspecified)
	}
	r.checkPorts(t.Context(), nil, now)
	if got := r.ConnectError(unspecified.worker, unspecified.addr); got != nil {
		t.Errorf("after the worker has left: got %v, want nil", got)
	}
}

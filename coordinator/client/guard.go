package client

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"time"

	"cohort/dataplane/support/sleep"
)

// A coordinator can freeze or become unreachable during a request, but some requests are legitimately slow. So instead
// of using a timeout, the client probes the coordinator while a request is in progress.
const (
	firstProbeDelay = 500 * time.Millisecond // delay before the first probe; doubles after each probe
	maxProbeDelay   = 4 * time.Second        // maximum delay between probes
	probeTimeout    = time.Second            // probe timeout, after which the next coordinator is tried
)

var errUnresponsive = errors.New("accepts connections but does not respond")

// guarded sends a request and cancels it if the coordinator fails a liveness probe. With a single address there is no
// alternative coordinator, so guarded probes only if OnSilent is set.
func (c *Client) guarded(req *http.Request, addr string) (*http.Response, error) {
	if len(c.addrs) < 2 && c.onSilent == nil {
		return c.http.Do(req)
	}
	ctx, cancel := context.WithCancelCause(req.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		c.guard(ctx, addr, cancel)
	}()
	stop := func() {
		cancel(nil)
		<-done
	}
	r, err := c.http.Do(req.WithContext(ctx))
	if err != nil {
		if errors.Is(context.Cause(ctx), errUnresponsive) {
			err = errUnresponsive
		}
		stop()
		return nil, err
	}
	r.Body = &guardedBody{r.Body, stop}
	return r, nil
}

// guard probes the coordinator at addr until ctx ends. If a probe fails, it calls cancel and returns.
func (c *Client) guard(ctx context.Context, addr string, cancel context.CancelCauseFunc) {
	for pause := firstProbeDelay; ; pause = min(2*pause, maxProbeDelay) {
		if !sleep.For(ctx, pause) {
			return
		}
		if !c.isAlive(ctx, addr) {
			cancel(errUnresponsive)
			return
		}
	}
}

// isAlive reports whether the coordinator at addr responds. A coordinator with an untrusted certificate counts as
// alive, because the guarded request will soon report the certificate error.
func (c *Client) isAlive(ctx context.Context, addr string) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, addr+"/v1/status", nil)
	if err != nil {
		return false
	}
	r, err := c.http.Do(req)
	if err != nil {
		_, broken := errors.AsType[*net.OpError](err)
		return !broken && ctx.Err() == nil && !errors.Is(err, io.EOF)
	}
	return r.Body.Close() == nil
}

// guardedBody stops the probes when the response body is closed.
type guardedBody struct {
	io.ReadCloser
	stop func()
}

func (b *guardedBody) Close() error {
	defer b.stop()
	return b.ReadCloser.Close()
}

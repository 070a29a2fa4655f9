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

// A coordinator may be frozen, or cut off, in the middle of a request that may also take
// long for good reasons. So whoever is silent is asked now and then how it is.
const (
	askAfter = 500 * time.Millisecond // of silence, then each time after twice as long
	askMost  = 4 * time.Second        // at most
	askWait  = time.Second            // for an answer; then another coordinator is asked
)

var errSilent = errors.New("accepts connections but does not respond")

// guarded sends a request, and gives it up when the coordinator does not live. With one
// address there is nobody else to ask: only who wants to know of it does not wait.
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
		if errors.Is(context.Cause(ctx), errSilent) {
			err = errSilent
		}
		stop()
		return nil, err
	}
	r.Body = &guardedBody{r.Body, stop}
	return r, nil
}

// guard cancels when the coordinator at addr does not live; it returns when ctx ends.
func (c *Client) guard(ctx context.Context, addr string, cancel context.CancelCauseFunc) {
	for pause := askAfter; ; pause = min(2*pause, askMost) {
		if !sleep.For(ctx, pause) {
			return
		}
		if !c.isAlive(ctx, addr) {
			cancel(errSilent)
			return
		}
	}
}

// isAlive reports whether the coordinator at addr answers. One whose certificate is not trusted does: the request itself
// says so soon.
func (c *Client) isAlive(ctx context.Context, addr string) bool {
	ctx, cancel := context.WithTimeout(ctx, askWait)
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

// guardedBody ends the guard with the answer.
type guardedBody struct {
	io.ReadCloser
	stop func()
}

func (b *guardedBody) Close() error {
	defer b.stop()
	return b.ReadCloser.Close()
}

package client

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"time"

	"cohort/dataplane/phrase"
	"cohort/dataplane/support/sleep"
)

// A coordinator can freeze or become unreachable during a request, but some requests are legitimately slow. So instead
// of using a timeout, the client probes the coordinator while a request is in progress.
const (
	firstProbeDelay   = 500 * time.Millisecond // delay before the first probe; doubles after each probe
	maxProbeDelay     = 4 * time.Second        // maximum delay between probes
	firstProbeTimeout = time.Second            // probe timeout in a call's first pass over the addresses; doubles with each pass
	maxProbeTimeout   = 20 * time.Second       // probe timeout on a congested line
)

var errUnresponsive = errors.New("accepts connections but " + phrase.NoResponse.Format())

// guard cancels a request if its coordinator shows no sign of life.
type guard struct {
	client       *Client
	addr         string
	probeTimeout time.Duration
	transfer     *transfer
}

// guarded sends a request and cancels it if the coordinator shows no sign of life. With a single address there is no
// alternative coordinator, so guarded probes only if OnSilent is set.
func (c *Client) guarded(req *http.Request, addr string, probeTimeout time.Duration) (*http.Response, error) {
	if len(c.addrs.list()) < 2 && c.onSilent == nil {
		return c.http.Do(req)
	}
	g := &guard{client: c, addr: addr, probeTimeout: probeTimeout, transfer: &transfer{socketBytes: c.socketBytes}}
	ctx, cancel := context.WithCancelCause(req.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		g.watch(ctx, cancel)
	}()
	stop := func() {
		cancel(nil)
		<-done
	}
	r, err := c.http.Do(req.WithContext(g.transfer.trace(ctx)))
	if err != nil {
		if errors.Is(context.Cause(ctx), errUnresponsive) {
			err = errUnresponsive
		}
		stop()
		return nil, err
	}
	r.Body = &guardedBody{r.Body, g.transfer, stop}
	return r, nil
}

// watch checks the coordinator until ctx ends. If a check fails, it calls cancel and returns.
func (g *guard) watch(ctx context.Context, cancel context.CancelCauseFunc) {
	for pause := firstProbeDelay; sleep.For(ctx, pause); pause = min(2*pause, maxProbeDelay) {
		// Moving bytes are checked again without a pause, so that a coordinator that freezes is noticed soon.
		for before := g.transfer.progress(); !g.probe(ctx, before); {
			after := g.transfer.progress()
			if after == before || ctx.Err() != nil {
				cancel(errUnresponsive)
				return
			}
			before = after
		}
	}
}

// probe reports whether the coordinator responds to a probe. before is the transfer's progress at the start.
//
// A bulk transfer can congest the line, and can seem to stall while its bytes wait in a tunnel or are retransmitted.
// Such a transfer gets a second probe. If another coordinator responds, the line is not at fault, and the second probe
// is as short as the first.
func (g *guard) probe(ctx context.Context, before uint64) bool {
	deadline := time.Now().Add(g.probeTimeout)
	if g.client.responds(ctx, g.addr, g.probeTimeout) {
		return true
	}
	if !g.transfer.isBulk() {
		return false
	}
	sleep.For(ctx, time.Until(deadline)) // a stopping coordinator refuses probes at once, but finishes its transfers
	if g.transfer.progress() != before {
		return false
	}
	isLineClear := slices.ContainsFunc(g.client.addrs.list(), func(other string) bool {
		return other != g.addr && g.client.responds(ctx, other, firstProbeTimeout)
	})
	if isLineClear {
		return g.client.responds(ctx, g.addr, g.probeTimeout)
	}
	return g.client.responds(ctx, g.addr, maxProbeTimeout)
}

// responds reports whether the coordinator at addr responds in time. An untrusted certificate counts as a response,
// because the guarded request will soon report the certificate error.
func (c *Client) responds(ctx context.Context, addr string, timeout time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, timeout)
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

// guardedBody counts the bytes of a response body, and stops the probes when the body is closed.
type guardedBody struct {
	io.ReadCloser
	transfer *transfer
	stop     func()
}

func (b *guardedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.transfer.add(n)
	return n, err
}

func (b *guardedBody) Close() error {
	defer b.stop()
	return b.ReadCloser.Close()
}

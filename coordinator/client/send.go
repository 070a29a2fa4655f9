package client

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/support/sleep"
)

// call is one request to the API.
type call struct {
	method, path string
	body         func() (io.Reader, error) // called once per try
	request      string                    // request id of a write
	length       int64                     // body length; 0 if the body is empty or its length is unknown
	isShort      bool                      // if true, the entire response is buffered, and a truncated response is retried
	isSingleUse  bool                      // if true, the request fails if it is repeated after it has taken effect
}

// Bounds of the pause between passes over all addresses. The pause is short at first, so that a call succeeds soon
// after a leader election. It then grows to a tenth of the call's elapsed time, so that retrying clients do not keep
// the coordinators from recovering.
const (
	retryPause    = 100 * time.Millisecond
	maxRetryPause = 2 * time.Second
)

// send tries the addresses in turn, starting with the address that responded last. It stops at the first response other
// than "unavailable", or when c.patience has elapsed. The first pass does not count towards c.patience, because an
// upload or a gateway timeout can take much longer. Each pass waits longer for a silent coordinator. A request that an
// overloaded coordinator has shed is retried with backoff.
func (c *Client) send(ctx context.Context, k call) (*http.Response, error) {
	if c.addrs.first() == "" {
		return nil, &wire.Error{Code: wire.CodeInvalid, Message: "no coordinator address is known: set --addr or COHORT_ADDR"}
	}
	began := time.Now()
	failed := failures{}
	giveUp := began.Add(c.patience)
	probeTimeout := firstProbeTimeout
	var firstShed time.Time
	for tries := 1; ; tries++ {
		addrs := c.addrs.list()
		addr := c.addrs.first()
		r, err := c.sendOnce(ctx, addr, k, probeTimeout)
		if err == nil {
			return r, nil
		}
		if shed, ok := errors.AsType[*shedError](err); ok {
			firstShed = cmp.Or(firstShed, time.Now()) // the coordinator may have held the rejection for the whole patience
			if c.patience-time.Since(firstShed) < retryPause || !sleep.For(ctx, shed.backoff(time.Since(began))) {
				return nil, shed.reply
			}
			tries-- // retry the same coordinator, since the others forward to the same leader
			continue
		}
		if reply := finalReply(err); reply != nil {
			return nil, reply
		}
		c.addrs.advance(addr)
		if ctx.Err() != nil {
			return nil, err
		}
		if failed[addr] == nil && c.onSilent != nil && errors.Is(err, errUnresponsive) {
			c.onSilent(addr)
		}
		failed[addr] = err
		if tries < len(addrs) {
			continue
		}
		if tries == len(addrs) {
			giveUp = time.Now().Add(c.patience)
		}
		if time.Until(giveUp) < retryPause {
			return nil, failed.unavailable(addrs)
		}
		if tries%len(addrs) > 0 {
			continue
		}
		if failed.hasUnresponsive() {
			probeTimeout = min(2*probeTimeout, maxProbeTimeout)
		}
		if !sleep.For(ctx, min(max(retryPause, time.Since(began)/10), maxRetryPause)) {
			return nil, ctx.Err()
		}
	}
}

// finalReply returns the error response in err if it ends a call, and nil if the call may be retried.
func finalReply(err error) *wire.Error {
	if unknown, ok := errors.AsType[*unknownOutcomeError](err); ok {
		return unknown.reply
	}
	if reply, ok := errors.AsType[*wire.Error](err); ok && reply.Code != wire.CodeNoLeader {
		return reply
	}
	return nil
}

// sendOnce sends a request to one address. An error response is returned as a *wire.Error.
func (c *Client) sendOnce(ctx context.Context, addr string, k call, probeTimeout time.Duration) (*http.Response, error) {
	var body io.Reader
	if k.body != nil {
		var err error
		if body, err = k.body(); err != nil {
			return nil, &wire.Error{Code: wire.CodeInvalid, Message: err.Error()}
		}
	}
	req, err := http.NewRequestWithContext(c.traceConnections(ctx), k.method, addr+k.path, body)
	if err != nil {
		return nil, &wire.Error{Code: wire.CodeInvalid, Message: fmt.Sprintf("address %s: %v", addr, err)}
	}
	if k.length > 0 {
		req.ContentLength = k.length
	}
	if k.request != "" {
		req.Header.Set(wire.HeaderRequest, k.request)
	}
	req.Header.Set(wire.HeaderActor, c.actor)
	if c.token != "" {
		req.Header.Set("Authorization", "Bearer "+c.token)
	}
	req.Header.Set(wire.HeaderFeatureLevel, strconv.Itoa(wire.FeatureLevel))
	r, err := c.guarded(req, addr, probeTimeout)
	if err != nil {
		return nil, err
	}
	c.reportIfTooOld(r.Header)
	if r.StatusCode < 300 && !k.isShort {
		return r, nil
	}
	defer r.Body.Close() //nolint:errcheck // read only
	if r.StatusCode < 300 {
		text, err := io.ReadAll(r.Body)
		if err != nil {
			return nil, fmt.Errorf("%s %s: read response: %w", k.method, k.path, err)
		}
		r.Body = io.NopCloser(bytes.NewReader(text))
		return r, nil
	}
	text, _ := io.ReadAll(io.LimitReader(r.Body, 1<<16))
	reply := &wire.Error{}
	if json.Unmarshal(text, reply) != nil || reply.Code == "" {
		reply = statusError(k, r, text)
	}
	if r.StatusCode == http.StatusGatewayTimeout && k.isSingleUse {
		reply.Message += "; the request was not retried, because it may have taken effect"
		return nil, &unknownOutcomeError{reply}
	}
	return nil, markShed(r, reply)
}

// reportIfTooOld calls c.onTooOld if a response's header names a feature level that this binary does not support.
func (c *Client) reportIfTooOld(h http.Header) {
	if c.onTooOld == nil {
		return
	}
	level, _ := strconv.Atoi(h.Get(wire.HeaderFeatureLevel)) // 0 from a proxy
	if err := featurelevel.CheckVersion("the cluster's feature level", level, wire.FeatureLevel); err != nil {
		c.onTooOld(err)
	}
}

// statusError builds an error from a response whose body is not a wire.Error, such as a response to HEAD.
func statusError(k call, r *http.Response, text []byte) *wire.Error {
	code := wire.CodeInternal
	switch r.StatusCode {
	case http.StatusNotFound:
		code = wire.CodeNotFound
	case http.StatusForbidden:
		code = wire.CodeDenied
	case http.StatusUnauthorized:
		code = wire.CodeUnauthenticated
	case http.StatusTooManyRequests:
		code = wire.CodeTooMany
	case http.StatusServiceUnavailable, http.StatusBadGateway, http.StatusGatewayTimeout:
		code = wire.CodeNoLeader
	}
	message := r.Header.Get(wire.HeaderError)
	if mlflow, ok := parseMLflowError(text); ok {
		message = mlflow
		if r.StatusCode == http.StatusBadRequest {
			code = wire.CodeInvalid
		}
	}
	if code == wire.CodeNoLeader && strings.HasPrefix(r.Header.Get("Content-Type"), "text/html") {
		text = nil // a proxy's error page only repeats the status
	}
	if isTLSRefusal(r) {
		message = r.Request.URL.Host + " " + needsTLS
	}
	if message == "" {
		message = strings.TrimSpace(fmt.Sprintf("%s %s: %s %s", k.method, k.path, http.StatusText(r.StatusCode), bytes.TrimSpace(text)))
	}
	return &wire.Error{Code: code, Message: message}
}

// do sends a request and returns the state's index from the response header. It encodes the value in as the JSON
// request body, and decodes the response body into the value out. Either may be nil.
func (c *Client) do(ctx context.Context, method, path string, in, out any) (index uint64, err error) {
	return c.doCall(ctx, call{method: method, path: path}, in, out)
}

// doCall is like do for a call with further options.
func (c *Client) doCall(ctx context.Context, k call, in, out any) (index uint64, err error) {
	k.isShort = true
	if k.method != http.MethodGet {
		k.request = RequestID()
	}
	if in != nil {
		text, err := json.Marshal(in)
		if err != nil {
			return 0, fmt.Errorf("encode request: %w", err)
		}
		k.body = func() (io.Reader, error) { return bytes.NewReader(text), nil }
	}
	r, err := c.send(ctx, k)
	if err != nil {
		return 0, err
	}
	defer r.Body.Close() //nolint:errcheck // it is in memory
	if _, err := fmt.Sscan(r.Header.Get(wire.HeaderIndex), &index); err != nil {
		index = 0
	}
	if out != nil {
		if err := json.NewDecoder(r.Body).Decode(out); err != nil {
			return 0, fmt.Errorf("%s %s: decode response: %w", k.method, k.path, err)
		}
	}
	return index, nil
}

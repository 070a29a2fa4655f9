// Package client is the Go client of the coordinators' HTTP API, used by the
// command line, workers, benchmarks and tests.
package client

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// Options configures a Client.
type Options struct {
	HTTP     *http.Client  // if nil, New creates an HTTP client
	Actor    string        // name of the caller
	Patience time.Duration // how long to retry while the cluster is unreachable or overloaded; 0 means 2 s
	Token    string        // bearer token; optional
	// Authority is the ID of the cluster's certificate authority (CA). It defaults to the CA named in Token.
	Authority string
	// OnSilent is called when an address accepts connections but does not respond, as with a frozen process. The client
	// then tries the next address. If OnSilent is nil and there is only one address, the client keeps waiting instead.
	OnSilent func(addr string)
}

// Client sends requests to any of several coordinators. It is safe for concurrent use. Error responses from a
// coordinator are returned as *wire.Error.
type Client struct {
	addrs    []string
	http     *http.Client
	actor    string
	token    string
	patience time.Duration
	onSilent func(addr string)
	target   string        // ID of the coordinator that ForCoordinator selected; empty means any
	at       atomic.Uint32 // index of the address to try first, modulo len(addrs)
}

// New returns a client for the coordinators at addrs, which are HOST:PORT pairs or URLs. If the cluster uses TLS, its
// tokens name its certificate authority (CA). The client then uses TLS unless an address starts with http://, and
// trusts only that CA and the system's root CAs.
//
// A static token (configuration key static_tokens) names no CA. It is sent only after the server has proved that it
// knows the token, or if the server's certificate chains to a system root. That check is skipped for addresses that
// start with http://. It is also skipped if Options.HTTP is set, because its transport decides whom to trust.
func New(addrs []string, o Options) *Client {
	c := &Client{http: o.HTTP, actor: o.Actor, token: o.Token, patience: o.Patience, onSilent: o.OnSilent}
	scheme := "http://"
	_, authority := access.ParseToken(o.Token)
	if o.Authority != "" {
		authority = o.Authority
	}
	if authority == "" && c.http == nil && access.IsStatic(o.Token) {
		scheme = "https://"
		c.http = &http.Client{Transport: newDiscoveringTransport(o.Token, addrs)}
	}
	if authority != "" {
		scheme = "https://"
	}
	for _, a := range addrs {
		if !strings.Contains(a, "://") {
			a = scheme + a
		}
		c.addrs = append(c.addrs, strings.TrimRight(a, "/"))
	}
	if c.http == nil {
		c.http = &http.Client{Transport: newTransport(authority)}
	}
	if c.patience == 0 {
		c.patience = 2 * time.Second
	}
	return c
}

// newTransport returns a transport that trusts the cluster CA with the given ID. If authority is empty, the transport
// trusts only the system's root CAs.
func newTransport(authority string) *http.Transport {
	t := &http.Transport{MaxIdleConnsPerHost: 16, IdleConnTimeout: 30 * time.Second}
	if authority != "" {
		dialer := &net.Dialer{Timeout: 10 * time.Second}
		t.DialTLSContext = func(ctx context.Context, network, addr string) (net.Conn, error) {
			return access.Dial(ctx, dialer, network, addr, authority)
		}
	}
	return t
}

// Close drops idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// RequestID returns a random ID that makes a write safe to retry.
func RequestID() string {
	var b [12]byte
	_, _ = rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

// call is one request to the API.
type call struct {
	method, path string
	body         func() (io.Reader, error) // called once per try
	request      string                    // request id of a write
	length       int64                     // body length; 0 if the body is empty or its length is unknown
	isShort      bool                      // if true, the entire response is buffered, and a truncated response is retried
}

// Bounds of the pause between passes over all addresses. The pause is short at first, so that a call succeeds soon
// after a leader election. It then grows to a tenth of the call's elapsed time, so that retrying clients do not keep
// the coordinators from recovering.
const (
	retryPause    = 100 * time.Millisecond
	maxRetryPause = 2 * time.Second
)

// send tries the addresses in turn, starting with the address that responded last. It stops at the first response other
// than "unavailable", or when c.patience has elapsed. A request that an overloaded coordinator has shed is retried with
// backoff.
func (c *Client) send(ctx context.Context, k call) (*http.Response, error) {
	if len(c.addrs) == 0 {
		return nil, &wire.Error{Code: wire.CodeInvalid, Message: "no coordinator address is known: set --addr or COHORT_ADDR"}
	}
	began := time.Now()
	failed := failures{}
	giveUp := began.Add(c.patience)
	for tries := 1; ; tries++ {
		at := c.at.Load()
		addr := c.addrs[int(at)%len(c.addrs)]
		r, err := c.sendOnce(ctx, addr, k)
		if err == nil {
			return r, nil
		}
		if shed, ok := errors.AsType[*shedError](err); ok {
			if time.Now().After(giveUp) || !sleep.For(ctx, shed.backoff(time.Since(began))) {
				return nil, shed.reply
			}
			tries-- // retry the same coordinator, since the others forward to the same leader
			continue
		}
		var reply *wire.Error
		if errors.As(err, &reply) && reply.Code != wire.CodeNoLeader {
			return nil, err
		}
		c.at.CompareAndSwap(at, at+1) // has no effect if a concurrent call has already advanced c.at
		if ctx.Err() != nil {
			return nil, err
		}
		if failed[addr] == nil && c.onSilent != nil && errors.Is(err, errUnresponsive) {
			c.onSilent(addr)
		}
		failed[addr] = err
		if tries < len(c.addrs) {
			continue
		}
		if time.Now().After(giveUp) {
			return nil, failed.unavailable(c.addrs)
		}
		if tries%len(c.addrs) > 0 {
			continue
		}
		if !sleep.For(ctx, min(max(retryPause, time.Since(began)/10), maxRetryPause)) {
			return nil, ctx.Err()
		}
	}
}

// sendOnce sends a request to one address. An error response is returned as a *wire.Error.
func (c *Client) sendOnce(ctx context.Context, addr string, k call) (*http.Response, error) {
	var body io.Reader
	if k.body != nil {
		var err error
		if body, err = k.body(); err != nil {
			return nil, &wire.Error{Code: wire.CodeInvalid, Message: err.Error()}
		}
	}
	req, err := http.NewRequestWithContext(ctx, k.method, addr+k.path, body)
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
	r, err := c.guarded(req, addr)
	if err != nil {
		return nil, err
	}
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
	return nil, markShed(r, reply)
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
	case http.StatusServiceUnavailable, http.StatusBadGateway:
		code = wire.CodeNoLeader
	}
	message := r.Header.Get(wire.HeaderError)
	if mlflow, ok := parseMLflowError(text); ok {
		message = mlflow
		if r.StatusCode == http.StatusBadRequest {
			code = wire.CodeInvalid
		}
	}
	if message == "" {
		message = fmt.Sprintf("%s %s: %s %s", k.method, k.path, http.StatusText(r.StatusCode), bytes.TrimSpace(text))
	}
	return &wire.Error{Code: code, Message: message}
}

// do sends a request and returns the state's index from the response header. It encodes the value in as the JSON
// request body, and decodes the response body into the value out. Either may be nil.
func (c *Client) do(ctx context.Context, method, path string, in, out any) (index uint64, err error) {
	k := call{method: method, path: path, isShort: true}
	if method != http.MethodGet {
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
			return 0, fmt.Errorf("%s %s: decode response: %w", method, path, err)
		}
	}
	return index, nil
}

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

// Options of a client.
type Options struct {
	HTTP     *http.Client  // nil: a client of its own
	Actor    string        // who asks
	Patience time.Duration // how long to go on trying when no coordinator responds or the cluster is overloaded; 0 is 2 s
	Token    string        // that says who asks; empty: none
	// Authority is the id of the cluster's certificate authority; empty: the one that Token names.
	Authority string
	// OnSilent is called with an address that accepts connections and does not answer, as that of a frozen
	// process, before the next one is tried. With it also the only address is given up; nil: that is waited for.
	OnSilent func(addr string)
}

// Client asks any of several coordinators. It is safe for concurrent use.
// Errors that a coordinator answered are *wire.Error.
type Client struct {
	addrs    []string
	http     *http.Client
	actor    string
	token    string
	patience time.Duration
	onSilent func(addr string)
	target   string        // see ForCoordinator; empty: the coordinator that responds
	at       atomic.Uint32 // address that answered last
}

// New returns a client of the coordinators at addrs, HOST:PORT or URLs. A token of a cluster with TLS
// names its certificate authority: connections use TLS then, unless an address says http://, and only
// that cluster is trusted, beside whom this machine trusts.
//
// A static token (the coordinators' key static_tokens) names no authority. It is sent only after the server has
// proved that it knows the token, or if the system's roots vouch for the server. That check is skipped for an
// address that says http://, and with Options.HTTP, whose transport decides whom to trust.
func New(addrs []string, o Options) *Client {
	c := &Client{http: o.HTTP, actor: o.Actor, token: o.Token, patience: o.Patience, onSilent: o.OnSilent}
	scheme := "http://"
	_, authority := access.ParseToken(o.Token)
	if o.Authority != "" {
		authority = o.Authority
	}
	if authority == "" && c.http == nil && access.IsStatic(o.Token) {
		scheme, c.http = "https://", &http.Client{Transport: newDiscoveringTransport(o.Token, addrs)}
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

// newTransport returns a transport that trusts the cluster whose authority has an id; empty: those
// whom this machine trusts.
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

// RequestID draws an id under which a write may be repeated.
func RequestID() string {
	var b [12]byte
	_, _ = rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

// call is one request to the API.
type call struct {
	method, path string
	body         func() (io.Reader, error) // made anew for each try
	request      string                    // request id of a write
	length       int64                     // of the body; 0 is unknown or none
	isShort      bool                      // the answer is read whole, and asked for again if it breaks off
}

// The pauses between rounds over the addresses: short while another leader is elected, then a tenth of the time that the
// call has taken, so that all clients together do not keep coordinators from recovering.
const (
	retryPause   = 100 * time.Millisecond
	longestPause = 2 * time.Second
)

// send tries the addresses in turn, beginning with the one that answered last,
// until one gives an answer other than "unavailable" or patience ends. A request that an overloaded
// coordinator has shed is retried with backoff.
func (c *Client) send(ctx context.Context, k call) (*http.Response, error) {
	if len(c.addrs) == 0 {
		return nil, &wire.Error{Code: wire.CodeInvalid, Message: "no coordinator address is known: set --addr or COHORT_ADDR"}
	}
	began, failed := time.Now(), failures{}
	giveUp := began.Add(c.patience)
	for tries := 1; ; tries++ {
		at := c.at.Load()
		addr := c.addrs[int(at)%len(c.addrs)]
		r, err := c.once(ctx, addr, k)
		if err == nil {
			return r, nil
		}
		if shed, ok := errors.AsType[*shedError](err); ok {
			if time.Now().After(giveUp) || !sleep.For(ctx, shed.backoff(time.Since(began))) {
				return nil, shed.reply
			}
			tries-- // the same coordinator is tried again: the others forward to the same leader
			continue
		}
		var reply *wire.Error
		if errors.As(err, &reply) && reply.Code != wire.CodeNoLeader {
			return nil, err
		}
		c.at.CompareAndSwap(at, at+1) // unless another call has moved on already
		if ctx.Err() != nil {
			return nil, err
		}
		if failed[addr] == nil && c.onSilent != nil && errors.Is(err, errSilent) {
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
		if !sleep.For(ctx, min(max(retryPause, time.Since(began)/10), longestPause)) {
			return nil, ctx.Err()
		}
	}
}

// once sends a request to one address. An answer that is an error becomes a *wire.Error.
func (c *Client) once(ctx context.Context, addr string, k call) (*http.Response, error) {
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

// statusError stands in for a reply without a body, as HEAD's is.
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
		if message = mlflow; r.StatusCode == http.StatusBadRequest {
			code = wire.CodeInvalid
		}
	}
	if message == "" {
		message = fmt.Sprintf("%s %s: %s %s", k.method, k.path, http.StatusText(r.StatusCode), bytes.TrimSpace(text))
	}
	return &wire.Error{Code: code, Message: message}
}

// do sends in as JSON and reads the answer into out; either may be nil. It
// returns the answer's index.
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

// Package client is the Go client of the coordinators' HTTP API, used by the
// command line, workers, benchmarks and tests.
package client

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
	"time"

	"cohort/coordinator/auth/access"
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
	// OnTooOld is called for each response of a cluster whose feature level is above wire.FeatureLevel. The call continues,
	// because most routes still work. It is optional, and may be called concurrently.
	OnTooOld func(reason error)
}

// Client sends requests to any of several coordinators. It is safe for concurrent use. Error responses from a
// coordinator are returned as *wire.Error.
type Client struct {
	addrs    *addressBook
	http     *http.Client
	actor    string
	token    string
	patience time.Duration
	onSilent func(addr string)
	onTooOld func(reason error)
	target   string // ID of the coordinator that ForCoordinator selected; empty means any

	hasConnected *atomic.Bool          // shared with the clients that ForCoordinator returns
	socketBytes  func(net.Conn) uint64 // tests replace it, because simulated connections have no socket
}

// New returns a client for the coordinators at addrs, which are HOST:PORT pairs or URLs. A URL's path is a prefix of
// every request's path. The client connects directly, and ignores HTTP_PROXY and HTTPS_PROXY.
//
// If the cluster uses TLS, its tokens name its certificate authority (CA). The client then uses TLS unless an address
// starts with http://, and trusts only that CA and the system's root CAs.
//
// A static token (configuration key static_tokens) names no CA. It is sent only after the server has proved that it
// knows the token, or if the server's certificate chains to a system root. That check is skipped for addresses that
// start with http://. It is also skipped if Options.HTTP is set, because its transport decides whom to trust.
func New(addrs []string, o Options) *Client {
	c := &Client{
		http: o.HTTP, actor: o.Actor, token: o.Token, patience: o.Patience, onSilent: o.OnSilent, onTooOld: o.OnTooOld,
		hasConnected: &atomic.Bool{}, socketBytes: socketBytes,
	}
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
	c.addrs = newAddressBook(scheme, addrs)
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
	// With HTTP/2, a guard's probes would share the socket of its request, and their bytes would count as progress.
	t.Protocols = new(http.Protocols)
	t.Protocols.SetHTTP1(true)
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

// HasConnected reports whether any address has ever accepted a connection from c.
func (c *Client) HasConnected() bool { return c.hasConnected.Load() }

// traceConnections returns a context that records accepted connections for HasConnected.
func (c *Client) traceConnections(ctx context.Context) context.Context {
	if c.HasConnected() {
		return ctx
	}
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		ConnectDone: func(_, _ string, err error) {
			if err == nil {
				c.hasConnected.Store(true)
			}
		},
		GotConn: func(httptrace.GotConnInfo) { c.hasConnected.Store(true) },
	})
}

// RequestID returns a random ID that makes a write safe to retry.
func RequestID() string {
	var b [12]byte
	_, _ = rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

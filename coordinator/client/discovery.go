package client

import (
	"context"
	"errors"
	"net/http"
	"sync"

	"cohort/coordinator/auth/access"
)

// discoveringTransport sends the requests of a client with a static token. Such a token does not name the cluster's
// certificate authority (CA), so the transport discovers the CA of each address before the first request.
type discoveringTransport struct {
	token      string
	mayBePlain map[string]bool // keyed by HOST:PORT; true if the address was given without a scheme
	explicit   *http.Transport // for addresses that start with http://

	mu      sync.Mutex
	servers map[string]*discovered // by HOST:PORT
}

// discovered is the transport to a server whose identity has been verified.
type discovered struct {
	*http.Transport
	plain bool
}

func newDiscoveringTransport(token string, addrs []string) *discoveringTransport {
	t := &discoveringTransport{token: token, mayBePlain: map[string]bool{}, explicit: newTransport(""), servers: map[string]*discovered{}}
	for _, addr := range addrs {
		t.mayBePlain[addr] = true // an addr with a scheme never matches, because lookups use HOST:PORT
	}
	return t
}

// RoundTrip implements http.RoundTripper.
func (t *discoveringTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.URL.Scheme == "http" {
		return t.explicit.RoundTrip(req)
	}
	ctx := req.Context()
	host := req.URL.Host
	server, err := t.server(ctx, host)
	if err != nil {
		if req.Body != nil {
			req.Body.Close() //nolint:errcheck // it was not read
		}
		return nil, err
	}
	if server.plain {
		req = req.Clone(ctx)
		req.URL.Scheme = "http"
	}
	r, err := server.RoundTrip(req)
	// Repeat the discovery after a failure, because the server may have a new CA or may have switched to TLS. A TLS
	// server responds to plain HTTP with status 400.
	if (err != nil && ctx.Err() == nil) || (err == nil && server.plain && r.StatusCode == http.StatusBadRequest) {
		t.forget(host, server)
	}
	return r, err
}

// server returns the transport to a host, running discovery first if necessary.
func (t *discoveringTransport) server(ctx context.Context, host string) (*discovered, error) {
	t.mu.Lock()
	known := t.servers[host]
	t.mu.Unlock()
	if known != nil {
		return known, nil
	}
	authority, err := access.Discover(ctx, host, t.token)
	plain := errors.Is(err, access.ErrPlain) && t.mayBePlain[host]
	if plain {
		err = access.ConfirmPlain(ctx, host, t.token)
	}
	if err != nil {
		return nil, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.servers[host] == nil {
		t.servers[host] = &discovered{newTransport(authority), plain}
	}
	return t.servers[host], nil
}

func (t *discoveringTransport) forget(host string, server *discovered) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.servers[host] == server {
		delete(t.servers, host)
	}
	server.CloseIdleConnections()
}

// CloseIdleConnections is called by http.Client.
func (t *discoveringTransport) CloseIdleConnections() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.explicit.CloseIdleConnections()
	for _, server := range t.servers {
		server.CloseIdleConnections()
	}
}

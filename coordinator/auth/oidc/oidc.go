// Package oidc authenticates users through an OpenID Connect (OIDC) provider and maps their groups
// to roles.
//
// The CLI or the web UI obtains an ID token from the provider and sends it to the coordinator,
// together with a secret whose hash is the token's nonce. A leaked ID token is therefore useless
// without the secret. The device authorization grant (RFC 8628) has no nonce, so its token must
// have been issued recently.
package oidc

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/sync/singleflight"

	"cohort/coordinator/wire"
)

// Errors that callers distinguish. Any other error means that the token is invalid.
var (
	// ErrUnavailable means that the provider is unreachable or sent an invalid response. The caller may retry later.
	ErrUnavailable = errors.New("the login provider is not available")
	// ErrNoRole means that the user is authenticated, but none of their groups has a role.
	ErrNoRole = errors.New("the user has no role")
)

// User is a user who has logged in.
type User struct {
	Name    string // email, preferred username or subject; has no spaces, so it cannot equal a node's name such as "worker w1"
	Subject string // the provider's permanent ID for the user
	Role    wire.Access
	Also    wire.RoleList // additional roles that Role does not include
	Until   time.Time     // expiry of the session
}

// Verifier checks ID tokens. It is safe for concurrent use.
type Verifier struct {
	config  Config
	ca      []byte // PEM; empty selects the system's roots
	client  *http.Client
	asking  singleflight.Group
	current atomic.Pointer[discovery]
}

// discovery is the provider's metadata, with the time at which it was fetched.
type discovery struct {
	*gooidc.Provider
	at time.Time
}

// discoveryAge is how long the provider's metadata is cached. It also limits how long a revoked key stays trusted.
const discoveryAge = time.Hour

// NewVerifier returns a verifier for a login section. It does not contact the provider, which may be down. Discovery
// happens at the first login.
func NewVerifier(c Config) (*Verifier, error) {
	if c.IsZero() {
		return nil, errors.New("login is missing: add a \"login\" section that configures the OpenID Connect provider for single sign-on")
	}
	if err := c.Validate(); err != nil {
		return nil, err
	}
	var ca []byte
	if c.CA != "" {
		text, err := os.ReadFile(c.CA)
		if err != nil {
			return nil, fmt.Errorf("login.ca: %w", err)
		}
		ca = text
	}
	client, err := NewClient(ca)
	if err != nil {
		return nil, fmt.Errorf("login.ca: %s %w", c.CA, err)
	}
	client.Timeout = providerTimeout
	return &Verifier{config: c, ca: ca, client: client}, nil
}

// Info returns the settings that a client needs to start a login.
func (v *Verifier) Info() wire.LoginInfo {
	c := v.config
	return wire.LoginInfo{Issuer: c.Issuer, ClientID: c.ClientID, Scopes: c.Scopes, CA: v.ca, Exchange: c.ClientSecret != ""}
}

// discover returns the provider's endpoints and keys. Failures are not cached, so the next login tries again.
func (v *Verifier) discover(ctx context.Context) (*discovery, error) {
	if d := v.current.Load(); d != nil && time.Since(d.at) < discoveryAge {
		return d, nil
	}
	found, err, _ := v.asking.Do("", func() (any, error) {
		// Other callers wait for this discovery, so it must continue even if the first caller's request is canceled.
		p, err := Discover(context.WithoutCancel(ctx), v.client, v.config.Issuer)
		if err != nil {
			return nil, err
		}
		d := &discovery{Provider: p, at: time.Now()}
		v.current.Store(d)
		return d, nil
	})
	d, _ := found.(*discovery) // nil after an error
	return d, err
}

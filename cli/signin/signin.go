// Package signin logs a user in to an OpenID Connect (OIDC) provider from a terminal. It uses
// either a browser on this machine (RFC 8252) or the device authorization grant (RFC 8628).
package signin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"golang.org/x/oauth2"

	"cohort/coordinator/auth/oidc"
)

// Request says where and how to log in.
type Request struct {
	Issuer   string
	ClientID string
	// Scopes are asked for; without, those of openid, profile, email and groups that the provider lists.
	Scopes []string
	// CA has the authorities that the provider's certificate may come from, as PEM; without, the system's.
	CA []byte
	// Device asks for a login on another device, which the provider has to offer.
	Device bool
	// Browser opens an address; nil if there is none here.
	Browser func(ctx context.Context, address string) error
	// Exchange gets the ID token for a code; nil asks the provider itself. Clients that have a secret need one.
	Exchange func(context.Context, oidc.Code) (idToken string, err error)
	// Grant does the requests of a login on another device; nil asks the provider itself. Clients that have a secret
	// need one.
	Grant DeviceGrant
	// Out gets the address to open.
	Out io.Writer
	// Limit is how long the person may take; 0 is 5 minutes.
	Limit time.Duration
}

// Result is what the coordinator needs to know who logged in.
type Result struct {
	IDToken string
	Secret  string // of the token's nonce; empty after a login on another device
}

const defaultLimit = 5 * time.Minute

// errTime is the cause of a login that took too long.
var errTime = errors.New("the login timed out: run \"cohort login\" again")

// Run logs a person in. It ends at once when the context does.
func Run(ctx context.Context, r Request) (Result, error) {
	limit := r.Limit
	if limit <= 0 {
		limit = defaultLimit
	}
	ctx, cancel := context.WithTimeoutCause(ctx, limit, errTime)
	defer cancel()
	result, err := r.run(ctx)
	if ctx.Err() != nil && err != nil {
		return Result{}, context.Cause(ctx)
	}
	return result, err
}

func (r Request) run(ctx context.Context) (Result, error) {
	client, err := oidc.NewClient(r.CA)
	if err != nil {
		return Result{}, fmt.Errorf("load the login provider's CA: %w", err)
	}
	client.Transport = endWith(ctx, client.Transport)
	provider, err := oidc.Discover(ctx, client, r.Issuer)
	if err != nil {
		return Result{}, err
	}
	f := &flow{Request: r, client: client, config: oauth2.Config{ClientID: r.ClientID, Endpoint: provider.Endpoint(), Scopes: oidc.ChooseScopes(provider, r.Scopes)}}
	offered := f.config.Endpoint.DeviceAuthURL != ""
	if r.Device && !offered {
		return Result{}, errors.New("the login provider does not support device login: log in without --device")
	}
	if r.Device || r.Browser == nil && offered {
		result, err := f.onDevice(ctx)
		if r.Device || !errors.Is(err, errNoDevice) {
			return result, err
		}
	}
	return f.inBrowser(ctx)
}

// flow is one login.
type flow struct {
	Request
	client *http.Client
	config oauth2.Config
}

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// endWith ends every request with the context, also those that the OAuth library makes without one.
func endWith(ctx context.Context, transport http.RoundTripper) http.RoundTripper {
	return roundTrip(func(r *http.Request) (*http.Response, error) { return transport.RoundTrip(r.WithContext(ctx)) })
}

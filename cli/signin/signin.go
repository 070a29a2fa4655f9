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

// Request configures a login.
type Request struct {
	Issuer   string
	ClientID string
	// Scopes are the scopes to request. The default is whichever of openid, profile, email and groups the provider
	// supports.
	Scopes []string
	// CA holds the PEM certificates of the CAs to trust for the provider. If it is empty, the system's roots are used.
	CA []byte
	// Device forces a login with the device authorization grant, which the provider must support.
	Device bool
	// Browser opens a URL. It is nil if this machine has no browser.
	Browser func(ctx context.Context, address string) error
	// Exchange exchanges an authorization code for the ID token. If it is nil, the provider is called directly. A
	// client with a secret must set it.
	Exchange func(context.Context, oidc.Code) (idToken string, err error)
	// Grant performs the requests of a device login. If it is nil, the provider is called directly. A client with a
	// secret must set it.
	Grant DeviceGrant
	// Out receives the instructions for the user, including the URL to open.
	Out io.Writer
	// Limit is the timeout for the whole login. 0 means 5 minutes.
	Limit time.Duration
}

// Result holds the credentials with which a coordinator verifies the user's identity.
type Result struct {
	IDToken string
	Secret  string // the secret from which the token's nonce is derived; empty after a device login
}

const defaultLimit = 5 * time.Minute

// errTimedOut is the context cause for a login that timed out.
var errTimedOut = errors.New("the login timed out: run \"cohort login\" again")

// Run logs a user in. It returns immediately when ctx is done.
func Run(ctx context.Context, r Request) (Result, error) {
	limit := r.Limit
	if limit <= 0 {
		limit = defaultLimit
	}
	ctx, cancel := context.WithTimeoutCause(ctx, limit, errTimedOut)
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
	client.Transport = bindToContext(ctx, client.Transport)
	provider, err := oidc.Discover(ctx, client, r.Issuer)
	if err != nil {
		return Result{}, err
	}
	f := &flow{Request: r, client: client, config: oauth2.Config{ClientID: r.ClientID, Endpoint: provider.Endpoint(), Scopes: oidc.ChooseScopes(provider, r.Scopes)}}
	offered := f.config.Endpoint.DeviceAuthURL != ""
	if r.Device && !offered {
		return Result{}, errors.New("the login provider does not support device login: log in without --device")
	}
	if r.Device || (r.Browser == nil && offered) {
		result, err := f.onDevice(ctx)
		if r.Device || !errors.Is(err, errNoDevice) {
			return result, err
		}
	}
	return f.inBrowser(ctx)
}

// flow holds the state of one login.
type flow struct {
	Request
	client *http.Client
	config oauth2.Config
}

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// bindToContext binds every request to ctx, including requests that the OAuth library makes without a context.
func bindToContext(ctx context.Context, transport http.RoundTripper) http.RoundTripper {
	return roundTrip(func(r *http.Request) (*http.Response, error) { return transport.RoundTrip(r.WithContext(ctx)) })
}

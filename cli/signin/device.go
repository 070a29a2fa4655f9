package signin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"cohort/coordinator/auth/oidc"
	"cohort/dataplane/support/sleep"
)

// errNoDevice means that the provider does not allow the device authorization grant for this client.
var errNoDevice = errors.New("device login is not supported")

// DeviceGrant performs the requests of the device authorization grant (RFC 8628).
type DeviceGrant interface {
	StartDevice(ctx context.Context) (*oauth2.DeviceAuthResponse, error)
	// DeviceToken returns the ID token. Until the user has confirmed the login, it instead sets wait to
	// oidc.WaitPending or oidc.WaitSlowDown.
	DeviceToken(ctx context.Context, deviceCode string) (idToken, wait string, err error)
}

// publicGrant is the DeviceGrant of a public client, which has no secret and calls the provider directly.
type publicGrant struct {
	client   *http.Client
	config   oauth2.Config
	verifier string // PKCE verifier, which some providers also require for this grant
}

func (g *publicGrant) StartDevice(ctx context.Context) (*oauth2.DeviceAuthResponse, error) {
	d, err := g.config.DeviceAuth(gooidc.ClientContext(ctx, g.client), oauth2.S256ChallengeOption(g.verifier))
	if err != nil {
		return nil, oidc.ProviderError(err)
	}
	return d, nil
}

func (g *publicGrant) DeviceToken(ctx context.Context, deviceCode string) (idToken, wait string, err error) {
	token, wait, err := oidc.PollDevice(ctx, g.client, g.config, deviceCode, oauth2.VerifierOption(g.verifier))
	if err != nil {
		return "", "", oidc.ProviderError(err)
	}
	if wait == "" {
		idToken, err = oidc.IDToken(token)
	}
	return idToken, wait, err
}

// onDevice prints a code and waits until the user has confirmed it in a browser on any device.
func (f *flow) onDevice(ctx context.Context) (Result, error) {
	grant := f.Grant
	if grant == nil {
		f.config.Endpoint.AuthStyle = oauth2.AuthStyleInParams
		grant = &publicGrant{f.client, f.config, oauth2.GenerateVerifier()}
	}
	d, err := grant.StartDevice(ctx)
	if err != nil {
		return Result{}, fmt.Errorf("%w: %w", errNoDevice, err)
	}
	_, err = fmt.Fprintf(f.Out, "To log in, open this address on any device:\n\n  %s\n\nand enter the code %s\n", oidc.Sanitize(d.VerificationURI), oidc.Sanitize(d.UserCode))
	if err != nil {
		return Result{}, fmt.Errorf("print the login URL: %w", err)
	}
	idToken, err := awaitToken(ctx, grant, d)
	return Result{IDToken: idToken}, err
}

// Polling intervals from RFC 8628. defaultInterval applies if the provider specifies none (section 3.2). slowDown is
// added after each oidc.WaitSlowDown (section 3.5).
const (
	defaultInterval = 5 * time.Second
	slowDown        = 5 * time.Second
)

// awaitToken polls for the ID token until the user has confirmed the login or the code has expired.
func awaitToken(ctx context.Context, grant DeviceGrant, d *oauth2.DeviceAuthResponse) (string, error) {
	if !d.Expiry.IsZero() {
		limited, cancel := context.WithDeadlineCause(ctx, d.Expiry, errTimedOut)
		defer cancel()
		ctx = limited
	}
	interval := time.Duration(d.Interval) * time.Second
	if interval <= 0 {
		interval = defaultInterval
	}
	for sleep.For(ctx, interval) {
		idToken, wait, err := grant.DeviceToken(ctx, d.DeviceCode)
		if err == nil && wait == "" {
			return idToken, nil
		}
		if err != nil && ctx.Err() == nil {
			return "", err
		}
		if wait == oidc.WaitSlowDown {
			interval += slowDown
		}
	}
	return "", context.Cause(ctx)
}

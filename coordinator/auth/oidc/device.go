package oidc

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

// grantDevice is the grant type of the device flow (RFC 8628, section 3.4).
const grantDevice = "urn:ietf:params:oauth:grant-type:device_code"

// Error codes that a provider returns while the user has not yet confirmed a device login (RFC 8628, section 3.5).
const (
	WaitPending  = "authorization_pending"
	WaitSlowDown = "slow_down" // increase the polling interval
)

// StartDevice starts a device login. If the OIDC client has a secret, the coordinator makes this request for the user,
// because the request must include the secret (RFC 8628, section 3.1).
func (v *Verifier) StartDevice(ctx context.Context) (d *oauth2.DeviceAuthResponse, err error) {
	err = v.callAsClient(ctx, func(config oauth2.Config) (err error) {
		if config.Endpoint.DeviceAuthURL == "" {
			return errors.New("the provider does not support device login")
		}
		ctx, cancel := context.WithTimeout(ctx, providerTimeout)
		defer cancel()
		var form []oauth2.AuthCodeOption
		if config.ClientSecret != "" && config.Endpoint.AuthStyle == oauth2.AuthStyleInParams {
			form = append(form, oauth2.SetAuthURLParam("client_secret", config.ClientSecret))
		}
		d, err = config.DeviceAuth(gooidc.ClientContext(ctx, v.deviceClient(ctx, config)), form...)
		return err
	})
	return d, err
}

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// deviceClient returns an HTTP client for the device authorization endpoint. It works around two gaps in the OAuth
// library, which sends Basic authentication only to the token endpoint, and does not bind the device request to a
// context. The client follows no redirects, because they could leak the secret.
func (v *Verifier) deviceClient(ctx context.Context, config oauth2.Config) *http.Client {
	return &http.Client{
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: roundTrip(func(r *http.Request) (*http.Response, error) {
			r = r.Clone(ctx)
			if config.Endpoint.AuthStyle == oauth2.AuthStyleInHeader {
				r.SetBasicAuth(url.QueryEscape(config.ClientID), url.QueryEscape(config.ClientSecret))
			}
			return v.client.Transport.RoundTrip(r)
		}),
	}
}

// DeviceToken returns the ID token of a device login. Until the user has confirmed the login, the token is empty and
// the wait result is WaitPending or WaitSlowDown.
func (v *Verifier) DeviceToken(ctx context.Context, deviceCode string) (idToken, wait string, err error) {
	var token *oauth2.Token
	err = v.callAsClient(ctx, func(config oauth2.Config) (err error) {
		token, wait, err = PollDevice(ctx, v.client, config, deviceCode)
		return err
	})
	if err != nil || wait != "" {
		return "", wait, err
	}
	idToken, err = IDToken(token)
	return idToken, "", err
}

// PollDevice polls a provider's token endpoint once for the result of a device login. It returns the errors of package
// oauth2 unchanged.
func PollDevice(
	ctx context.Context, client *http.Client, config oauth2.Config, deviceCode string, more ...oauth2.AuthCodeOption,
) (token *oauth2.Token, wait string, err error) {
	// This grant uses device_code instead of code. An empty code is treated as omitted (RFC 6749, section 3.2).
	token, err = config.Exchange(gooidc.ClientContext(ctx, client), "",
		append(more, oauth2.SetAuthURLParam("grant_type", grantDevice), oauth2.SetAuthURLParam("device_code", deviceCode))...)
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok && (refusal.ErrorCode == WaitPending || refusal.ErrorCode == WaitSlowDown) {
		return nil, refusal.ErrorCode, nil
	}
	return token, "", err
}

// callAsClient calls the provider with the client secret. It first sends the secret in the Authorization header, which
// every provider must support. If that is rejected, it sends the secret in the form body (RFC 6749, section 2.3.1).
func (v *Verifier) callAsClient(ctx context.Context, call func(oauth2.Config) error) error {
	config, err := v.clientConfig(ctx)
	if err != nil {
		return err
	}
	styles := []oauth2.AuthStyle{oauth2.AuthStyleInHeader, oauth2.AuthStyleInParams}
	if config.ClientSecret == "" {
		styles = styles[1:] // a public client sends only its ID
	}
	for _, config.Endpoint.AuthStyle = range styles {
		if err = call(config); err == nil {
			return nil
		}
		if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); !ok || !mayBeClientAuthError(refusal.ErrorCode) {
			break
		}
	}
	return ProviderError(err)
}

// mayBeClientAuthError reports whether an error code may indicate failed client authentication. Not all providers return
// invalid_client when the secret is in the wrong place.
func mayBeClientAuthError(code string) bool {
	return slices.Contains([]string{"", "invalid_client", "invalid_request", "unauthorized_client"}, code)
}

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

// grantDevice is the type of the device grant (RFC 8628, section 3.4).
const grantDevice = "urn:ietf:params:oauth:grant-type:device_code"

// Answers of a provider while a person has not confirmed a login on another device (RFC 8628, section 3.5).
const (
	WaitPending  = "authorization_pending"
	WaitSlowDown = "slow_down" // from now on, ask more rarely
)

// StartDevice begins a login on another device. As with Exchange, the coordinator does it for clients that have a
// secret, since they have to prove who they are (RFC 8628, section 3.1).
func (v *Verifier) StartDevice(ctx context.Context) (d *oauth2.DeviceAuthResponse, err error) {
	err = v.callAsClient(ctx, func(config oauth2.Config) (err error) {
		if config.Endpoint.DeviceAuthURL == "" {
			return errors.New("the provider does not support device login")
		}
		ctx, cancel := context.WithTimeout(ctx, patience)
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

// deviceClient returns an HTTP client for the device endpoint. The OAuth library sends the secret in the header to the
// token endpoint alone, and its request there does not end with a context. The client follows no redirections, which
// could lead the secret elsewhere.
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

// DeviceToken returns the ID token of a login on another device. As long as the person has not confirmed, it returns
// what to wait for in its place: WaitPending or WaitSlowDown.
func (v *Verifier) DeviceToken(ctx context.Context, deviceCode string) (idToken, wait string, err error) {
	var token *oauth2.Token
	err = v.callAsClient(ctx, func(config oauth2.Config) (err error) {
		token, wait, err = AskDevice(ctx, v.client, config, deviceCode)
		return err
	})
	if err != nil || wait != "" {
		return "", wait, err
	}
	idToken, err = IDToken(token)
	return idToken, "", err
}

// AskDevice asks a provider's token endpoint whether a person has confirmed a login on another device. Its errors are
// those of package oauth2.
func AskDevice(
	ctx context.Context, client *http.Client, config oauth2.Config, deviceCode string, more ...oauth2.AuthCodeOption,
) (token *oauth2.Token, wait string, err error) {
	// The empty code counts as none (RFC 6749, section 3.2): this grant has a device_code.
	token, err = config.Exchange(gooidc.ClientContext(ctx, client), "",
		append(more, oauth2.SetAuthURLParam("grant_type", grantDevice), oauth2.SetAuthURLParam("device_code", deviceCode))...)
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok && (refusal.ErrorCode == WaitPending || refusal.ErrorCode == WaitSlowDown) {
		return nil, refusal.ErrorCode, nil
	}
	return token, "", err
}

// callAsClient calls the provider with the client's secret: in the header, which every provider has to take, and if
// it refuses that, in the form (RFC 6749, section 2.3.1).
func (v *Verifier) callAsClient(ctx context.Context, call func(oauth2.Config) error) error {
	config, err := v.clientConfig(ctx)
	if err != nil {
		return err
	}
	styles := []oauth2.AuthStyle{oauth2.AuthStyleInHeader, oauth2.AuthStyleInParams}
	if config.ClientSecret == "" {
		styles = styles[1:] // a public client only names itself
	}
	for _, config.Endpoint.AuthStyle = range styles {
		if err = call(config); err == nil {
			return nil
		}
		if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); !ok || !mayBeOfClient(refusal.ErrorCode) {
			break
		}
	}
	return ProviderError(err)
}

// mayBeOfClient reports whether a provider may mean by an error that it does not know the client. Not all of them answer
// invalid_client to a secret in the wrong place.
func mayBeOfClient(code string) bool {
	return slices.Contains([]string{"", "invalid_client", "invalid_request", "unauthorized_client"}, code)
}

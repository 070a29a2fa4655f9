package oidc

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"
	"unicode"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

// providerTimeout is the timeout for each phase of a request to the provider.
const providerTimeout = 10 * time.Second

// NewClient returns an HTTP client for the provider. It trusts the PEM-encoded CAs in ca, or the system's roots if ca
// is empty. It keeps no idle connections, because logins are rare.
func NewClient(ca []byte) (*http.Client, error) {
	t := &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: (&net.Dialer{Timeout: providerTimeout}).DialContext, TLSHandshakeTimeout: providerTimeout,
		ResponseHeaderTimeout: providerTimeout, DisableKeepAlives: true, ForceAttemptHTTP2: true,
	}
	if len(ca) > 0 {
		pool := x509.NewCertPool()
		if !pool.AppendCertsFromPEM(ca) {
			return nil, errors.New("contains no PEM certificate")
		}
		t.TLSClientConfig = &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}
	}
	return &http.Client{Transport: t}, nil
}

// Discover fetches the provider's endpoints and keys. All errors wrap ErrUnavailable.
func Discover(ctx context.Context, client *http.Client, issuer string) (*gooidc.Provider, error) {
	p, err := gooidc.NewProvider(gooidc.ClientContext(ctx, client), issuer)
	if other, ok := errors.AsType[*gooidc.IssuerMismatchError](err); ok {
		return nil, fmt.Errorf("%w: %s reports its issuer as %q: use exactly that value as the issuer", ErrUnavailable, issuer, Sanitize(other.Discovered))
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %s", ErrUnavailable, issuer, Sanitize(err.Error()))
	}
	return p, nil
}

// ProviderError converts a failed token request into a readable error. It keeps only the RFC 6749 error code and
// description, because the rest of the response may contain secrets.
func ProviderError(err error) error {
	refusal, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return fmt.Errorf("%w: %s", ErrUnavailable, Sanitize(err.Error()))
	}
	text := Sanitize(refusal.ErrorCode)
	switch refusal.ErrorCode {
	case "":
		return fmt.Errorf("the login provider rejected the request with %s", Sanitize(refusal.Response.Status))
	case "access_denied":
		text = "the login was denied or cancelled"
	case "expired_token":
		text = "the code was not confirmed in time"
	case "invalid_client", "unauthorized_client":
		text += ", the client is not allowed to use this login method: check its registration with the provider"
	}
	if d := Sanitize(refusal.ErrorDescription); d != "" {
		text += " (" + d + ")"
	}
	return fmt.Errorf("the login provider reported an error: %s", text)
}

// maxPlain is the maximum length, in characters, of provider text in an error.
const maxPlain = 300

// Sanitize converts text from the provider to one short line that is safe to show in a terminal.
func Sanitize(text string) string {
	visible := strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) {
			return ' '
		}
		if !unicode.IsPrint(r) {
			return -1
		}
		return r
	}, text)
	line := []rune(strings.Join(strings.Fields(visible), " "))
	if len(line) > maxPlain {
		return string(line[:maxPlain]) + "…"
	}
	return string(line)
}

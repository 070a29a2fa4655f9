package client

import (
	"context"
	"net/http"
	"time"

	"cohort/coordinator/wire"
)

// WhoAmI returns the caller's identity as the cluster sees it.
func (c *Client) WhoAmI(ctx context.Context) (r wire.WhoAmI, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/whoami", nil, &r)
	return r, err
}

// Tokens lists the cluster's tokens.
func (c *Client) Tokens(ctx context.Context) (r []wire.Token, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/tokens", nil, &r)
	return r, err
}

// CreateToken adds a token. The caller generates the secret and sends only its hash.
func (c *Client) CreateToken(ctx context.Context, t wire.Token) (r wire.SubmitReply, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/tokens", t, &r)
	return r, err
}

// RevokeToken revokes a token.
func (c *Client) RevokeToken(ctx context.Context, id string) (r wire.SubmitReply, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/tokens/"+escapePath(id)+"/revoke", nil, &r)
	return r, err
}

// Authorities lists the certificate authorities that the cluster trusts, newest first.
func (c *Client) Authorities(ctx context.Context) (r wire.CAReply, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/ca", nil, &r)
	return r, err
}

// RotateAuthority switches to a new certificate authority (CA). The previous CA remains trusted for the grace period.
func (c *Client) RotateAuthority(ctx context.Context, grace time.Duration) (r wire.SubmitReply, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/ca/rotate", wire.RotateCARequest{GraceMS: grace.Milliseconds()}, &r)
	return r, err
}

// Certificate requests a certificate for a node.
func (c *Client) Certificate(ctx context.Context, q wire.CertificateRequest) (r wire.CertificateReply, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/certificates", q, &r)
	return r, err
}

// LoginInfo returns the cluster's login settings.
func (c *Client) LoginInfo(ctx context.Context) (r wire.LoginInfo, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/login", nil, &r)
	return r, err
}

// LoginCode exchanges the authorization code from a browser login for an ID token.
func (c *Client) LoginCode(ctx context.Context, q wire.LoginCode) (r wire.LoginCodeReply, err error) {
	_, err = c.doCall(ctx, call{method: http.MethodPost, path: "/v1/login/code", isSingleUse: true}, q, &r)
	return r, err
}

// LoginDevice starts an OAuth device login, in which the user confirms the login in a browser on another device.
func (c *Client) LoginDevice(ctx context.Context) (r wire.LoginDevice, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/login/device", nil, &r)
	return r, err
}

// LoginDeviceToken polls whether a device login has been confirmed.
func (c *Client) LoginDeviceToken(ctx context.Context, q wire.LoginDeviceCode) (r wire.LoginDeviceReply, err error) {
	_, err = c.doCall(ctx, call{method: http.MethodPost, path: "/v1/login/device/token", isSingleUse: true}, q, &r)
	return r, err
}

// LogIn exchanges an ID token for a cluster token.
func (c *Client) LogIn(ctx context.Context, q wire.LoginRequest) (r wire.LoginReply, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/login", q, &r)
	return r, err
}

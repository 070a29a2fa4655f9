package oidc_test

import (
	"net/http"
	"net/url"
	"testing"

	"golang.org/x/oauth2"

	"cohort/coordinator/auth/oidc"
	"cohort/coordinator/auth/oidc/oidctest"
)

// authorize logs in at the provider and returns the authorization code.
func authorize(t *testing.T, p *oidctest.Provider, verifier string) oidc.Code {
	t.Helper()
	const redirect = "http://127.0.0.1/callback"
	config := oauth2.Config{ClientID: oidctest.ClientID, RedirectURL: redirect, Endpoint: oauth2.Endpoint{AuthURL: p.URL + "/auth"}}
	client := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	r, err := client.Get(config.AuthCodeURL("s", oauth2.S256ChallengeOption(verifier), oauth2.SetAuthURLParam("nonce", oidc.Nonce(mine))))
	if err != nil {
		t.Fatal(err)
	}
	_ = r.Body.Close()
	client.CloseIdleConnections()
	back, err := url.Parse(r.Header.Get("Location"))
	if err != nil {
		t.Fatal(err)
	}
	return oidc.Code{Code: back.Query().Get("code"), Verifier: verifier, RedirectURI: redirect}
}

func TestExchange_SendsClientSecret(t *testing.T) {
	p := oidctest.Start(t)
	p.SetSecret("hidden")
	c := configOf(p)
	c.ClientSecret = "env:COHORT_TEST_LOGIN"
	v := verifier(t, c)
	exchange := func(code oidc.Code) (string, error) { return v.Exchange(t.Context(), code) }

	_, err := exchange(authorize(t, p, oauth2.GenerateVerifier()))
	refused(t, err, "login.client_secret: env:COHORT_TEST_LOGIN")
	t.Setenv("COHORT_TEST_LOGIN", "wrong")
	_, err = exchange(authorize(t, p, oauth2.GenerateVerifier()))
	refused(t, err, "the login provider reported an error: invalid_client")

	t.Setenv("COHORT_TEST_LOGIN", "hidden")
	code := authorize(t, p, oauth2.GenerateVerifier())
	token, err := exchange(code)
	if err != nil {
		t.Fatal(err)
	}
	if who, err := v.Verify(t.Context(), token, mine); err != nil || who.Name != "ann@example.org" {
		t.Errorf("%+v, %v", who, err)
	}
	_, err = exchange(code)
	refused(t, err, "invalid_grant")
	code = authorize(t, p, oauth2.GenerateVerifier())
	code.Verifier = oauth2.GenerateVerifier()
	_, err = exchange(code)
	refused(t, err, "invalid_grant")
}

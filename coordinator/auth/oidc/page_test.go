package oidc_test

import (
	"net/http"
	"net/url"
	"testing"

	"golang.org/x/oauth2"

	"cohort/coordinator/auth/oidc"
	"cohort/coordinator/auth/oidc/oidctest"
	"cohort/coordinator/wire"
)

// The web UI sends the user to the URL from PageURL, and gets back a code that the coordinator exchanges.
func TestWebUILogin_CompletesAuthorizationCodeFlow(t *testing.T) {
	p := oidctest.Start(t)
	c := configOf(p)
	if at := verifier(t, c).PageURL(t.Context()); at != "" {
		t.Errorf("without login.page people are sent to %s", at)
	}
	c.Page = "http://127.0.0.1:7070/"
	v := verifier(t, c)
	at, err := url.Parse(v.PageURL(t.Context()))
	if err != nil {
		t.Fatal(err)
	}
	secret, query := oauth2.GenerateVerifier(), at.Query()
	query.Set("state", "s")
	query.Set("nonce", oidc.Nonce(mine))
	query.Set("code_challenge", oauth2.S256ChallengeFromVerifier(secret))
	query.Set("code_challenge_method", "S256")
	at.RawQuery = query.Encode()
	client := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	defer client.CloseIdleConnections()
	r, err := client.Get(at.String())
	if err != nil {
		t.Fatal(err)
	}
	_ = r.Body.Close()
	back, err := r.Location()
	if err != nil {
		t.Fatal(err)
	}
	if back.Host != "127.0.0.1:7070" || back.Path != "/" || back.Query().Get("state") != "s" {
		t.Errorf("the provider sends people back to %s", back)
	}
	token, err := v.Exchange(t.Context(), oidc.Code{Code: back.Query().Get("code"), Verifier: secret, RedirectURI: c.Page})
	if err != nil {
		t.Fatal(err)
	}
	if who, err := v.Verify(t.Context(), token, mine); err != nil || who.Name != "ann@example.org" {
		t.Errorf("%+v, %v", who, err)
	}
}

func TestConfig_RequiresFullWebUIURL(t *testing.T) {
	for page, good := range map[string]bool{
		"https://cohort.example.org/": true, "https://cohort.example.org:7070/": true, "http://localhost:7070/": true,
		"https://cohort.example.org": false, "http://cohort.example.org/": false, "cohort.example.org": false, "https://cohort.example.org/#/jobs": false,
	} {
		c := oidc.Config{Issuer: "https://login.example.org", ClientID: "cohort", Groups: map[string]wire.Access{"a": "viewer"}, Page: page}
		if err := c.Validate(); (err == nil) != good {
			t.Errorf("%s: %v", page, err)
		}
	}
}

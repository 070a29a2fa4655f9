package oidc_test

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"cohort/coordinator/auth/oidc"
	"cohort/coordinator/auth/oidc/oidctest"
	"cohort/coordinator/wire"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func configOf(p *oidctest.Provider) oidc.Config {
	return oidc.Config{Issuer: p.URL, ClientID: oidctest.ClientID, Groups: map[string]wire.Access{"research": "operator", "staff": "viewer"}}
}

func verifier(t *testing.T, c oidc.Config) *oidc.Verifier {
	t.Helper()
	v, err := oidc.NewVerifier(c)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// refused checks that err contains every string in want.
func refused(t *testing.T, err error, want ...string) {
	t.Helper()
	for _, w := range want {
		if err == nil || !strings.Contains(err.Error(), w) {
			t.Errorf("error %v, want %q", err, w)
		}
	}
}

const mine = "the secret of a login"

func TestVerify_ReturnsUserAndRoleOfValidToken(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	c := configOf(p)
	c.Lifetime = "8h"
	before := time.Now().Truncate(time.Second)
	got, err := verifier(t, c).Verify(t.Context(), p.Token(map[string]any{"nonce": oidc.Nonce(mine)}), mine)
	if err != nil {
		t.Fatal(err)
	}
	if start := got.Until.Add(-8 * time.Hour); start.Before(before) || start.After(time.Now()) {
		t.Errorf("the login lasts until %v, want 8 hours from its verification at %v", got.Until, before)
	}
	got.Until = time.Time{}
	if want := (oidc.User{Name: "ann@example.org", Subject: "7", Role: wire.AccessOperator}); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestVerify_RejectsInvalidTokens(t *testing.T) {
	t.Parallel()
	p, other := oidctest.Start(t), oidctest.Start(t)
	v := verifier(t, configOf(p))
	nonce := oidc.Nonce(mine)
	hourAgo := time.Now().Add(-time.Hour).Unix()
	for name, c := range map[string]struct {
		token, secret, want string
	}{
		"another audience":      {p.Token(map[string]any{"nonce": nonce, "aud": "wiki"}), mine, `expected audience "cohort" got ["wiki"]`},
		"another party":         {p.Token(map[string]any{"nonce": nonce, "aud": []string{"cohort", "wiki"}, "azp": "wiki"}), mine, `issued to another client, "wiki"`},
		"another issuer":        {p.Token(map[string]any{"nonce": nonce, "iss": other.URL}), mine, "issued by a different provider"},
		"expired":               {p.Token(map[string]any{"nonce": nonce, "exp": hourAgo}), mine, "expired at"},
		"another key":           {other.Token(map[string]any{"nonce": nonce, "iss": p.URL}), mine, "failed to verify id token signature"},
		"no nonce":              {p.Token(nil), mine, "has no nonce"},
		"another nonce":         {p.Token(map[string]any{"nonce": oidc.Nonce("x")}), mine, "has a different nonce"},
		"the nonce as a secret": {p.Token(map[string]any{"nonce": nonce}), nonce, "has a different nonce"},
		"no secret":             {p.Token(map[string]any{"nonce": nonce}), "", "has a different nonce"},
		"old, without a nonce":  {p.Token(map[string]any{"iat": hourAgo}), "", "is too old"},
		"no date, no nonce":     {p.Token(map[string]any{"iat": nil}), "", "is too old"},
		"no token":              {"", mine, "malformed jwt"},
	} {
		_, err := v.Verify(t.Context(), c.token, c.secret)
		refused(t, err, c.want)
		if errors.Is(err, oidc.ErrNoRole) || errors.Is(err, oidc.ErrUnavailable) {
			t.Errorf("%s: %v is of another kind", name, err)
		}
	}
	if _, err := v.Verify(t.Context(), p.Token(nil), ""); err != nil {
		t.Errorf("a new token of the device grant: %v", err)
	}
}

func TestVerify_FollowsProviderKeyRotation(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	v := verifier(t, configOf(p))
	before := p.Token(nil)
	if _, err := v.Verify(t.Context(), before, ""); err != nil {
		t.Fatal(err)
	}
	p.RotateKey()
	if _, err := v.Verify(t.Context(), p.Token(nil), ""); err != nil {
		t.Errorf("a token of the new key: %v", err)
	}
	_, err := v.Verify(t.Context(), before, "")
	refused(t, err, "failed to verify id token signature")
}

func TestVerify_RetriesAfterProviderOutage(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	p.Refuse("/.well-known/openid-configuration", "temporarily_unavailable")
	v := verifier(t, configOf(p)) // succeeds although the provider is down
	verify := func() error {
		_, err := v.Verify(t.Context(), p.Token(nil), "")
		return err
	}
	if err := verify(); !errors.Is(err, oidc.ErrUnavailable) {
		t.Errorf("without a discovery: %v", err)
	}
	p.Refuse("/.well-known/openid-configuration", "")
	p.Refuse("/keys", "temporarily_unavailable")
	if err := verify(); !errors.Is(err, oidc.ErrUnavailable) {
		t.Errorf("without keys: %v", err)
	}
	p.Refuse("/keys", "")
	asked := p.Requests("/.well-known/openid-configuration")
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			if err := verify(); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if err := verify(); err != nil {
		t.Error(err)
	}
	if more := p.Requests("/.well-known/openid-configuration") - asked; more == 0 || more > 8 {
		t.Errorf("%d discoveries after the failure", more)
	}
	asked = p.Requests("/.well-known/openid-configuration")
	if err := verify(); err != nil || p.Requests("/.well-known/openid-configuration") != asked {
		t.Errorf("a discovery is not kept: %v", err)
	}
}

func TestVerify_RejectsIssuerMismatch(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	p.Announce("issuer", p.URL+"/\x1b[31m")
	_, err := verifier(t, configOf(p)).Verify(t.Context(), p.Token(nil), "")
	refused(t, err, `reports its issuer as "`+p.URL+`/[31m"`)
}

func TestNewVerifier_RejectsInvalidConfig(t *testing.T) {
	t.Parallel()
	_, err := oidc.NewVerifier(oidc.Config{})
	refused(t, err, "login is missing")
	_, err = oidc.NewVerifier(oidc.Config{Issuer: "x"})
	refused(t, err, "login.issuer is not a URL", "login.client_id is missing", "login.groups is missing")
	c := oidc.Config{Issuer: "https://login.example.org", ClientID: "cohort", Groups: map[string]wire.Access{"a": "app"}, CA: "/no/such"}
	_, err = oidc.NewVerifier(c)
	refused(t, err, "login.ca: open /no/such")
	c.CA = "oidc_test.go"
	_, err = oidc.NewVerifier(c)
	refused(t, err, "login.ca: oidc_test.go contains no PEM certificate")
}

func TestVerify_TrustsProviderOnlyWithConfiguredCA(t *testing.T) {
	t.Parallel()
	p := oidctest.StartTLS(t)
	c := configOf(p)
	_, err := verifier(t, c).Verify(t.Context(), p.Token(nil), "")
	refused(t, err, "the login provider is not available", "certificate signed by unknown authority")

	c.CA = filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(c.CA, p.CA, 0o600); err != nil {
		t.Fatal(err)
	}
	if who, err := verifier(t, c).Verify(t.Context(), p.Token(nil), ""); err != nil || who.Role != wire.AccessOperator {
		t.Errorf("%+v, %v", who, err)
	}
}

func TestVerify_RanksAResearcherBetweenOperatorAndViewer(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	c := configOf(p)
	c.Groups = map[string]wire.Access{"ops": wire.AccessOperator, "lab": wire.AccessResearcher, "staff": wire.AccessViewer}
	for other, want := range map[string]wire.Access{"ops": wire.AccessOperator, "staff": wire.AccessResearcher} {
		token := p.Token(map[string]any{"nonce": oidc.Nonce(mine), "groups": []string{"lab", other}})
		if got, err := verifier(t, c).Verify(t.Context(), token, mine); err != nil || got.Role != want {
			t.Errorf("groups lab and %s: role = %q, %v; want %q", other, got.Role, err, want)
		}
	}
}

func TestVerify_GrantsRolesOfAllGroups(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	c := configOf(p)
	c.Groups = map[string]wire.Access{"analysts": wire.AccessViewer, "teachers": wire.AccessTeacher}
	got, err := verifier(t, c).Verify(t.Context(), p.Token(map[string]any{"nonce": oidc.Nonce(mine), "groups": []string{"teachers", "analysts"}}), mine)
	if err != nil || got.Role != wire.AccessViewer || got.Also != "teacher" {
		t.Errorf("got %+v, %v; want a viewer who is also a teacher", got, err)
	}
}

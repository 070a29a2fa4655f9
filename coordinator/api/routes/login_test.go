package routes_test

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/api/routes"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/auth/oidc"
	"cohort/coordinator/auth/oidc/oidctest"
	"cohort/coordinator/client"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// The OIDC client secret never leaves the coordinator.
func TestDeviceLogin_GoesThroughCoordinator(t *testing.T) {
	p := oidctest.Start(t)
	p.OfferDevice()
	p.SetSecret("hidden")
	t.Setenv("COHORT_TEST_LOGIN", "hidden")
	v, err := oidc.NewVerifier(oidc.Config{
		Issuer: p.URL, ClientID: oidctest.ClientID, ClientSecret: "env:COHORT_TEST_LOGIN", Groups: map[string]wire.Access{"research": "operator"},
	})
	if err != nil {
		t.Fatal(err)
	}
	s := &solo{state: state.New()}
	server := httptest.NewServer(routes.New(routes.Deps{ID: "c1", State: s.state, Consensus: s, Login: v, Logger: slog.New(slog.DiscardHandler)}))
	t.Cleanup(server.Close)
	api := client.New([]string{server.URL}, client.Options{Patience: time.Millisecond})
	t.Cleanup(api.Close)

	d, err := api.LoginDevice(t.Context())
	if err != nil || d.UserCode == "" || d.Interval != 1 || d.ExpiresIn < 50 {
		t.Fatalf("%+v, %v", d, err)
	}
	ask := func() (wire.LoginDeviceReply, error) {
		return api.LoginDeviceToken(t.Context(), wire.LoginDeviceCode{DeviceCode: d.DeviceCode})
	}
	if r, err := ask(); err != nil || r != (wire.LoginDeviceReply{Wait: oidc.WaitPending}) {
		t.Errorf("before the person has confirmed: %+v, %v", r, err)
	}
	p.Confirm()
	if r, err := ask(); err != nil || r.IDToken == "" || r.Wait != "" {
		t.Errorf("after it: %+v, %v", r, err)
	}
	p.Refuse("/token", "access_denied")
	if _, err := ask(); code(err) != wire.CodeUnauthenticated || !strings.Contains(err.Error(), "denied or cancelled") {
		t.Errorf("the person has refused: %v", err)
	}
}

func TestLogOut_RevokesOnlyTheCallersSingleSignOnToken(t *testing.T) {
	s := &solo{state: state.New()}
	handler := routes.New(routes.Deps{ID: "c1", State: s.state, Consensus: s, Logger: slog.New(slog.DiscardHandler)})
	for secret, creator := range map[string]string{"browser": wire.ByLogin, "laptop": wire.ByLogin, "issued": "admin"} {
		hash := access.HashSecret(secret)
		token := wire.Token{ID: access.TokenID(hash), Hash: hash, Name: "ann", Role: wire.AccessTeacher, By: creator}
		env, err := state.Envelope(wire.CmdPutToken, wire.PutToken{Token: token}, "ann", "")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.Propose(t.Context(), env); err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range []struct {
		method, path, secret string
		want                 int
	}{
		{http.MethodPost, "/v1/logout", "browser", http.StatusOK},
		{http.MethodGet, "/v1/whoami", "browser", http.StatusUnauthorized},
		{http.MethodGet, "/v1/whoami", "laptop", http.StatusOK},
		{http.MethodPost, "/v1/logout", "issued", http.StatusBadRequest},
		{http.MethodGet, "/v1/whoami", "issued", http.StatusOK},
	} {
		r := httptest.NewRequestWithContext(t.Context(), step.method, "https://127.0.0.1"+step.path, nil)
		r.Header.Set("Authorization", "Bearer "+step.secret)
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, r)
		if w.Code != step.want {
			t.Errorf("%s with the token %q: status = %d (%s), want %d", step.path, step.secret, w.Code, w.Body, step.want)
		}
	}
}

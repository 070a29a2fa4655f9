package routes_test

import (
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/api/routes"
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

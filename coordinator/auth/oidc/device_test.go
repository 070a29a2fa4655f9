package oidc_test

import (
	"testing"

	"cohort/coordinator/auth/oidc"
	"cohort/coordinator/auth/oidc/oidctest"
)

// A client with a secret authenticates to both the device authorization endpoint and the token endpoint (RFC 8628,
// sections 3.1 and 3.4).
func TestDeviceLogin_SendsClientSecret(t *testing.T) {
	for name, setSecret := range map[string]func(*oidctest.Provider, string){
		"in the header": (*oidctest.Provider).SetSecret, "in the form": (*oidctest.Provider).SetSecretInForm,
	} {
		p := oidctest.Start(t)
		setSecret(p, "hid den")
		c := configOf(p)
		c.ClientSecret = "env:COHORT_TEST_LOGIN"
		v := verifier(t, c)
		t.Setenv("COHORT_TEST_LOGIN", "hid den")
		_, err := v.StartDevice(t.Context())
		refused(t, err, "the provider does not support device login")

		p.OfferDevice()
		v = verifier(t, c)
		t.Setenv("COHORT_TEST_LOGIN", "wrong")
		_, err = v.StartDevice(t.Context())
		refused(t, err, "the login provider reported an error: invalid_client")
		t.Setenv("COHORT_TEST_LOGIN", "hid den")
		d, err := v.StartDevice(t.Context())
		if err != nil || d.UserCode == "" || d.VerificationURI == "" || d.Expiry.IsZero() {
			t.Fatalf("%s: %+v, %v", name, d, err)
		}
		if token, wait, err := v.DeviceToken(t.Context(), d.DeviceCode); token != "" || wait != oidc.WaitPending || err != nil {
			t.Errorf("%s, before the person has confirmed: %q, %q, %v", name, token, wait, err)
		}
		p.Refuse("/token", oidc.WaitSlowDown)
		if _, wait, err := v.DeviceToken(t.Context(), d.DeviceCode); wait != oidc.WaitSlowDown || err != nil {
			t.Errorf("%s, asked too often: %q, %v", name, wait, err)
		}
		p.Refuse("/token", "")
		p.Confirm()
		token, wait, err := v.DeviceToken(t.Context(), d.DeviceCode)
		if err != nil || wait != "" {
			t.Fatalf("%s: %q, %v", name, wait, err)
		}
		if who, err := v.Verify(t.Context(), token, ""); err != nil || who.Name != "ann@example.org" {
			t.Errorf("%s: %+v, %v", name, who, err)
		}
		p.Refuse("/token", "expired_token")
		_, _, err = v.DeviceToken(t.Context(), d.DeviceCode)
		refused(t, err, "the code was not confirmed in time")
	}
}

package client_test

import (
	"encoding/json"
	"io"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/auth/pki"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
)

const staticToken = "0123456789abcdef0123456789abcdef0123456789abcdef"

func newAuthority(t *testing.T) wire.Authority {
	t.Helper()
	a, err := pki.NewAuthority(time.Now(), nil)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func certify(t *testing.T, a wire.Authority, role wire.Role) *pki.Credentials {
	t.Helper()
	var unencrypted *atrest.Keyring
	c, err := pki.Open("", unencrypted.Keys(), role, "n", []string{"127.0.0.1"}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	q, key, err := c.Request()
	if err != nil {
		t.Fatal(err)
	}
	cert, err := pki.Issue(a, q, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Accept(key, wire.CertificateReply{Cert: cert, Authorities: []wire.Authority{a}}); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestStaticToken_IsSentOnlyIfServerProvesItKnowsToken(t *testing.T) {
	own, other := newAuthority(t), newAuthority(t)
	for name, c := range map[string]struct {
		credentials     *pki.Credentials // nil: the server has no TLS
		scheme, knows   string
		proves, reports string // proves is the CA ID that the server signs in its HMAC; reports is the CA ID that it sends
		wantSent        bool
	}{
		"coordinator":                  {certify(t, own, wire.RoleCoordinator), "", staticToken, own.ID, own.ID, true},
		"server with another token":    {certify(t, other, wire.RoleCoordinator), "", "x" + staticToken, other.ID, other.ID, false},
		"relayed proof":                {certify(t, other, wire.RoleCoordinator), "", staticToken, own.ID, own.ID, false},
		"relayed proof with other CA":  {certify(t, other, wire.RoleCoordinator), "", staticToken, own.ID, other.ID, false},
		"proof relayed by a worker":    {certify(t, own, wire.RoleWorker), "", staticToken, own.ID, own.ID, false},
		"plain proof relayed over TLS": {certify(t, other, wire.RoleCoordinator), "", staticToken, "", "", false},
		"proof relayed without TLS":    {nil, "", staticToken, own.ID, own.ID, false},
		"proof with its CA removed":    {nil, "", staticToken, own.ID, "", false},
		"plain coordinator":            {nil, "", staticToken, "", "", true},
		"plain coordinator by https":   {nil, "https://", staticToken, "", "", false},
		"plain server without token":   {nil, "", "", "", "", false},
		"plain server by http":         {nil, "http://", "", "", "", true},
	} {
		var sent atomic.Bool
		s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.Header.Get("Authorization")+r.URL.String(), staticToken) {
				sent.Store(true)
			}
			proof, _ := access.Prove(r.FormValue("nonce"), r.FormValue("challenge"), c.proves, c.knows)
			if err := json.NewEncoder(w).Encode(wire.CAProof{Authority: c.reports, Proof: proof}); err != nil {
				t.Error(err)
			}
		}))
		s.Config.ErrorLog = log.New(io.Discard, "", 0)
		if c.credentials != nil {
			s.Listener = pki.Listen(s.Listener, c.credentials.PublicServer(nil), false)
		}
		s.Start()
		api := client.New([]string{c.scheme + s.Listener.Addr().String()}, client.Options{Token: staticToken, Patience: time.Nanosecond})
		if _, err := api.WhoAmI(t.Context()); sent.Load() != c.wantSent || (err == nil) != c.wantSent {
			t.Errorf("%s: token sent %t, error %v; want sent %t", name, sent.Load(), err, c.wantSent)
		}
		api.Close()
		s.Close()
	}
}

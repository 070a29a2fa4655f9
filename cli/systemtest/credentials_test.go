package systemtest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/auth/oidc/oidctest"
	"cohort/coordinator/auth/pki"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// The steps are those of "Recover from a lost admin token" in the manual.
func TestLogin_RecoversFromLostAdminToken(t *testing.T) {
	t.Parallel()
	c := newSecureCluster(t)
	lost := strings.TrimSpace(c.run("token", "list", "-q").out)
	c.env = []string{"XDG_CONFIG_HOME=" + t.TempDir()}
	config, err := os.ReadFile(c.files[0])
	if err != nil {
		t.Fatal(err)
	}
	recovery := write(t, "recovery.token", strings.Repeat("0123456789abcdef", 3))
	c.processes[0].stop(t)
	edited := write(t, "edited.yaml", fmt.Sprintf("%sstatic_tokens: {admin: \"file:%s\"}\n", config, recovery))
	recovering := background(t, "coordinator", "--config", edited)
	poll.Until(t, "the login", func() bool { return c.run("login", "--token-file", recovery, c.http[0]).code == 0 })
	c.run("token", "revoke", lost).expect(t, 0, "is revoked")

	recovering.stop(t)
	background(t, "coordinator", "--config", c.files[0])
	poll.Until(t, "the new token works", func() bool { return c.run("token", "list").code == 0 })
	c.run("token", "list", "--token-file", recovery).expect(t, 7, "static_tokens")
}

func TestLogin_SingleSignOnMovesToNewestCA(t *testing.T) {
	t.Parallel()
	provider := oidctest.Start(t)
	provider.OfferDevice()
	provider.Confirm()
	const settings = "tls: {mode: on}\nlogin: {issuer: %q, client_id: %s, groups: {research: operator}}\n"
	c := newSecureClusterWith(t, fmt.Sprintf(settings, provider.URL, oidctest.ClientID))
	c.run("operator", "ca", "rotate").expect(t, 0, "tokens stay valid")
	c.run("login", "--device", c.http[0]).expect(t, 0, "role operator")
	_, previous := access.ParseToken(c.first)
	saved, err := os.ReadFile(filepath.Join(c.dir, "home", "cohort", "login.yaml"))
	if err != nil || strings.Contains(string(saved), previous) {
		t.Errorf("got the saved login %q, %v; want a token that names the new CA", saved, err)
	}
}

func TestWorker_ReplacesExpiredCertificateWithNewToken(t *testing.T) {
	t.Parallel()
	c := newSecureCluster(t)
	dir := filepath.Join(c.dir, "w1")
	credentials, err := pki.Open(dir, nil, wire.RoleWorker, "w1", nil, slog.New(slog.DiscardHandler))
	if err := errors.Join(err, os.Mkdir(dir, 0o700)); err != nil {
		t.Fatal(err)
	}
	err = credentials.Renew(t.Context(), func(_ context.Context, q wire.CertificateRequest) (wire.CertificateReply, error) {
		issued := time.Now().Add(-pki.CertificateLife - time.Hour)
		ca, caErr := pki.NewAuthority(issued, nil)
		cert, err := pki.Issue(ca, q, issued)
		return wire.CertificateReply{Cert: cert, Authorities: []wire.Authority{ca}}, errors.Join(caErr, err)
	})
	if err != nil {
		t.Fatal(err)
	}
	c.worker("w1", c.joinToken())
	poll.Until(t, "the worker", func() bool { return c.run("node", "list", "-q").out == "w1\n" })
}

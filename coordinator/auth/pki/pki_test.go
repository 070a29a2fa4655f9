package pki_test

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/auth/pki"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/storage/badblock/badblocktest"
)

func newAuthority(t *testing.T, before *wire.Authority) wire.Authority {
	t.Helper()
	a, err := pki.NewAuthority(time.Now(), before)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// open returns credentials for a node that has no certificate yet.
func open(t *testing.T, role wire.Role, id string) *pki.Credentials {
	t.Helper()
	c, err := pki.Open(t.TempDir(), nil, role, id, []string{"127.0.0.1", "c1.example.org"}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// certify gives a node a certificate that the newest CA signed at the given time.
func certify(t *testing.T, c *pki.Credentials, at time.Time, newestFirst ...wire.Authority) {
	t.Helper()
	q, key, err := c.Request()
	if err != nil {
		t.Fatal(err)
	}
	cert, err := pki.Issue(newestFirst[0], q, at)
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Accept(key, wire.CertificateReply{Cert: cert, Authorities: pki.Public(newestFirst, time.Now())}); err != nil {
		t.Fatal(err)
	}
}

func node(t *testing.T, role wire.Role, id string, newestFirst ...wire.Authority) *pki.Credentials {
	t.Helper()
	c := open(t, role, id)
	certify(t, c, time.Now(), newestFirst...)
	return c
}

// echo starts an echo server and returns its address.
func echo(t *testing.T, config *tls.Config, plain bool) string {
	t.Helper()
	inner, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := inner
	if config != nil {
		l = pki.Listen(inner, config, plain)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()         //nolint:errcheck // test cleanup
				_, _ = io.Copy(conn, conn) // returns when the client disconnects
			}()
		}
	}()
	t.Cleanup(func() {
		l.Close() //nolint:errcheck // test cleanup
		<-done
	})
	return inner.Addr().String()
}

// ask sends a word to an echo server and returns an error if no reply arrives.
func ask(t *testing.T, dial pki.DialFunc, addr string) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	conn, err := dial(ctx, "tcp", addr)
	if err != nil {
		return err
	}
	defer conn.Close() //nolint:errcheck // test cleanup
	if _, err := io.WriteString(conn, "hello"); err != nil {
		return err
	}
	_, err = io.ReadFull(conn, make([]byte, 5))
	return err
}

func dialer(c *pki.Credentials, plain bool, peers ...wire.Role) pki.DialFunc {
	return c.Dialer(new(net.Dialer).DialContext, plain, peers...)
}

func TestMutualTLS_ChecksPeerRole(t *testing.T) {
	ca := newAuthority(t, nil)
	c1, w1, w2 := node(t, wire.RoleCoordinator, "c1", ca), node(t, wire.RoleWorker, "w1", ca), node(t, wire.RoleWorker, "w2", ca)
	forWorkers := echo(t, w2.Server(wire.RoleWorker), false)
	if err := ask(t, dialer(w1, false, wire.RoleWorker), forWorkers); err != nil {
		t.Errorf("a worker is refused by another: %v", err)
	}
	if err := ask(t, dialer(c1, false, wire.RoleWorker), forWorkers); err == nil {
		t.Error("a coordinator may join a round of workers")
	}
	if err := ask(t, dialer(w1, false, wire.RoleCoordinator), forWorkers); err == nil || !strings.Contains(err.Error(), "worker w2, but a coordinator is required") {
		t.Errorf("a worker passes for a coordinator: %v", err)
	}
	if err := ask(t, new(net.Dialer).DialContext, forWorkers); err == nil {
		t.Error("a connection without TLS is taken")
	}
	stranger := node(t, wire.RoleWorker, "w1", newAuthority(t, nil))
	if err := ask(t, dialer(stranger, false, wire.RoleWorker), forWorkers); err == nil {
		t.Error("a node of another cluster is taken")
	}
}

func TestMutualTLS_RejectsExpiredCertificate(t *testing.T) {
	ca := newAuthority(t, nil)
	server, late := node(t, wire.RoleWorker, "w1", ca), open(t, wire.RoleWorker, "w2")
	certify(t, late, time.Now().Add(-pki.CertificateLife-time.Hour), ca)
	if err := ask(t, dialer(late, false, wire.RoleWorker), echo(t, server.Server(wire.RoleWorker), false)); err == nil {
		t.Error("it is taken")
	}
	if err := ask(t, dialer(server, false, wire.RoleWorker), echo(t, late.Server(wire.RoleWorker), false)); err == nil || !strings.Contains(err.Error(), "expired") {
		t.Errorf("its owner is trusted: %v", err)
	}
	if !late.Due(pki.Public([]wire.Authority{ca}, time.Now()), time.Now()) {
		t.Error("no other one is due")
	}
}

// While a cluster migrates to TLS, nodes with and without TLS can talk to each other.
func TestTLSMigration_AllowsTLSAndPlaintext(t *testing.T) {
	ca := newAuthority(t, nil)
	a, b := node(t, wire.RoleWorker, "w1", ca), node(t, wire.RoleWorker, "w2", ca)
	old, both, strict := echo(t, nil, false), echo(t, b.Server(wire.RoleWorker), true), echo(t, b.Server(wire.RoleWorker), false)
	plain := new(net.Dialer).DialContext
	for name, err := range map[string]error{
		"both to old":    ask(t, dialer(a, true, wire.RoleWorker), old),
		"both to both":   ask(t, dialer(a, true, wire.RoleWorker), both),
		"both to strict": ask(t, dialer(a, true, wire.RoleWorker), strict),
		"old to both":    ask(t, plain, both),
		"strict to both": ask(t, dialer(a, false, wire.RoleWorker), both),
	} {
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if ask(t, dialer(a, false, wire.RoleWorker), old) == nil {
		t.Error("strict to old: it talks without TLS")
	}
}

// A handshake that is aborted by a shutdown must not cause a fallback to plaintext, because the node may accept only
// TLS after its restart.
func TestTLSMigration_AbortedHandshakeDoesNotFallBackToPlaintext(t *testing.T) {
	ca := newAuthority(t, nil)
	a, b := node(t, wire.RoleWorker, "w1", ca), node(t, wire.RoleWorker, "w2", ca)
	strict := echo(t, b.Server(wire.RoleWorker), false)
	ends := false
	dial := a.Dialer(func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, addr)
		if ends && err == nil {
			err = conn.(*net.TCPConn).CloseWrite() //nolint:forcetypeassert // the network is TCP
		}
		return conn, err
	}, true, wire.RoleWorker)
	for _, ends = range []bool{false, true, false} {
		if err := ask(t, dial, strict); (err != nil) != ends {
			t.Errorf("the node ends: %t: %v", ends, err)
		}
	}
	// A node that has no certificate yet is dialed over TLS as soon as it has one.
	late := open(t, wire.RoleWorker, "w2")
	dial, at := dialer(a, true, wire.RoleWorker), echo(t, late.Server(wire.RoleWorker), true)
	if err := ask(t, dial, at); err != nil {
		t.Error(err)
	}
	certify(t, late, time.Now(), ca)
	conn, err := dial(t.Context(), "tcp", at)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close() //nolint:errcheck // test cleanup
	if _, secure := conn.(*tls.Conn); !secure {
		t.Error("a node that has got its certificate is still asked without TLS")
	}
}

// During a CA rotation, nodes can connect to each other whether or not they know the new CA, until the previous CA is
// no longer trusted.
func TestCARotation_KeepsNodesConnected(t *testing.T) {
	first := newAuthority(t, nil)
	knows, doesNot := node(t, wire.RoleWorker, "w1", first), node(t, wire.RoleWorker, "w2", first)
	second := newAuthority(t, &first)
	ended := first
	ended.Until = time.Now().Add(time.Hour).UnixMilli()
	trusted := pki.Public([]wire.Authority{second, ended}, time.Now())
	if !knows.Due(trusted, time.Now()) {
		t.Fatal("no certificate of the new authority is due")
	}
	certify(t, knows, time.Now(), second, ended)
	if knows.Due(trusted, time.Now()) {
		t.Error("another certificate is due at once")
	}
	for name, err := range map[string]error{
		"new to old": ask(t, dialer(knows, false, wire.RoleWorker), echo(t, doesNot.Server(wire.RoleWorker), false)),
		"old to new": ask(t, dialer(doesNot, false, wire.RoleWorker), echo(t, knows.Server(wire.RoleWorker), false)),
	} {
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	// Clients that pin the first CA by its hash keep working, too.
	api := echo(t, node(t, wire.RoleCoordinator, "c1", second, ended).PublicServer(nil), false)
	for id, want := range map[string]bool{first.ID: true, second.ID: true, newAuthority(t, nil).ID: false} {
		conn, err := access.Dial(t.Context(), new(net.Dialer), "tcp", api, id)
		if (err == nil) != want {
			t.Errorf("authority %s: %v", id, err)
		}
		if err == nil {
			conn.Close() //nolint:errcheck // test cleanup
		}
	}
	ended.Until = time.Now().Add(-time.Second).UnixMilli()
	certify(t, knows, time.Now(), second, ended)
	if ask(t, dialer(doesNot, false, wire.RoleWorker), echo(t, knows.Server(wire.RoleWorker), false)) == nil {
		t.Error("a certificate of an authority that has ended is taken")
	}
}

func TestSignOwn_PresentsRetiredCAsWithoutTrustingThem(t *testing.T) {
	oldest := newAuthority(t, nil)
	stale := node(t, wire.RoleWorker, "w1", oldest)
	all := []wire.Authority{oldest}
	for range 20 {
		all[0].Until = time.Now().Add(-time.Second).UnixMilli()
		all = append([]wire.Authority{newAuthority(t, &all[0])}, all...)
	}
	c := open(t, wire.RoleCoordinator, "c1")
	if err := c.SignOwn(all, time.Now()); err != nil {
		t.Fatal(err)
	}
	addr := echo(t, c.PublicServer(nil), false)
	user := &tls.Dialer{Config: access.ClientConfig("127.0.0.1", oldest.ID)}
	if err := ask(t, user.DialContext, addr); err != nil {
		t.Errorf("a client whose token names the oldest CA: %v", err)
	}
	if err := ask(t, dialer(node(t, wire.RoleWorker, "w2", all...), false, wire.RoleCoordinator), addr); err != nil {
		t.Errorf("a worker of the newest CA: %v", err)
	}
	if ask(t, dialer(stale, false, wire.RoleCoordinator), addr) == nil {
		t.Error("a certificate from a retired CA was accepted")
	}
	if got := len(c.GossipKeys().All()); got != 1 {
		t.Errorf("got %d gossip keys, want only the newest", got)
	}
}

// The primary gossip key changes only once every node has the new key. The old key is dropped together with its CA.
func TestGossipKeys_FollowCARotation(t *testing.T) {
	first := newAuthority(t, nil)
	c := node(t, wire.RoleWorker, "w1", first)
	primary := func() string { return string(c.GossipKeys().All()[0]) }
	if primary() != string(first.Gossip) {
		t.Error("the first key is not used at once")
	}
	second := newAuthority(t, &first)
	first.Until = time.Now().Add(time.Hour).UnixMilli()
	certify(t, c, time.Now(), second, first)
	if primary() != string(first.Gossip) || len(c.GossipKeys().All()) != 2 {
		t.Error("the new key is used before others have it, or not known")
	}
	c.Due(nil, time.Now().Add(10*time.Minute))
	if primary() != string(second.Gossip) {
		t.Error("the new key is never used")
	}
	second.Since = time.Now().Add(-time.Hour).UnixMilli()
	certify(t, c, time.Now(), second)
	if len(c.GossipKeys().All()) != 1 {
		t.Error("the old key stays")
	}
}

func TestClientTLS_VerifiesHostName(t *testing.T) {
	ca := newAuthority(t, nil)
	c := open(t, wire.RoleCoordinator, "c1")
	q, key, err := c.Request()
	if err != nil {
		t.Fatal(err)
	}
	q.Hosts = []string{"cohort.example.org"}
	cert, err := pki.Issue(ca, q, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Accept(key, wire.CertificateReply{Cert: cert, Authorities: pki.Public([]wire.Authority{ca}, time.Now())}); err != nil {
		t.Fatal(err)
	}
	_, err = access.Dial(t.Context(), new(net.Dialer), "tcp", echo(t, c.PublicServer(nil), false), ca.ID)
	if err == nil || !strings.Contains(err.Error(), "tls.names") {
		t.Errorf("a certificate for another host is taken: %v", err)
	}
	if !c.Due(pki.Public([]wire.Authority{ca}, time.Now()), time.Now()) {
		t.Error("no certificate with the node's own hosts is due")
	}
}

func TestCredentials_SurviveRestart(t *testing.T) {
	dir, ca := t.TempDir(), newAuthority(t, nil)
	c, err := pki.Open(dir, nil, wire.RoleWorker, "w1", nil, slog.New(slog.DiscardHandler))
	if err != nil || pki.Exists(dir) {
		t.Fatal(err, "credentials are there before there are any")
	}
	certify(t, c, time.Now(), ca)
	again, err := pki.Open(dir, nil, wire.RoleWorker, "w1", nil, slog.New(slog.DiscardHandler))
	if err != nil || !pki.Exists(dir) {
		t.Fatal(err)
	}
	if err := ask(t, dialer(again, false, wire.RoleWorker), echo(t, c.Server(wire.RoleWorker), false)); err != nil {
		t.Error(err)
	}
	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		path := filepath.Join(dir, f.Name())
		info, err := os.Stat(path)
		if err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s may be read by others: %v %v", path, info.Mode(), err)
		}
		if err := os.WriteFile(path, []byte(`{"key":"AAAA"}`), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := pki.Open(dir, nil, wire.RoleWorker, "w1", nil, slog.New(slog.DiscardHandler)); err == nil || !strings.Contains(err.Error(), dir) {
		t.Errorf("a damaged file: %v", err)
	}
}

// A browser offers a client certificate only if the server names that certificate's CA.
func TestServerTLS_RequestsClientCertificatesOnlyFromClusterCA(t *testing.T) {
	first := newAuthority(t, nil)
	second := newAuthority(t, &first)
	server := node(t, wire.RoleCoordinator, "c1", second, first)
	addr := echo(t, server.PublicServer(nil), false)
	for name, c := range map[string]struct {
		authority wire.Authority
		offered   bool
	}{
		"the cluster's": {second, true}, "the cluster's before": {first, true}, "an employer's": {newAuthority(t, nil), false},
	} {
		own, err := node(t, wire.RoleWorker, "w1", c.authority).Client(wire.RoleCoordinator).GetClientCertificate(nil)
		if err != nil {
			t.Fatal(err)
		}
		offered := false
		browser := &tls.Config{
			InsecureSkipVerify: true, //nolint:gosec // only the request for a certificate matters
			GetClientCertificate: func(q *tls.CertificateRequestInfo) (*tls.Certificate, error) {
				if offered = q.SupportsCertificate(own) == nil; offered {
					return own, nil
				}
				return &tls.Certificate{}, nil
			},
		}
		err = ask(t, (&tls.Dialer{Config: browser}).DialContext, addr)
		if err != nil || offered != c.offered {
			t.Errorf("a certificate of %s authority is offered: %t, %v", name, offered, err)
		}
	}
}

func TestOpen_ExplainsABadBlock(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "tls.json")
	if err := os.WriteFile(path, []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	badblocktest.Break(t, path, 0)
	for _, disk := range []atrest.Keys{nil, atresttest.NewKeyring(t).Keys()} {
		_, err := pki.Open(dir, disk, wire.RoleWorker, "w1", nil, slog.New(slog.DiscardHandler))
		if err == nil || !strings.Contains(err.Error(), "delete "+path) {
			t.Errorf("with %d keys: got %v, want the advice to delete %s", len(disk), err, path)
		}
	}
}

func TestOpen_IgnoresButKeepsTheCertificateOfAWorkersFormerID(t *testing.T) {
	dir := t.TempDir()
	openAs := func(id string) *pki.Credentials {
		c, err := pki.Open(dir, nil, wire.RoleWorker, id, nil, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	ca := newAuthority(t, nil)
	certify(t, openAs("before"), time.Now(), ca)

	renamed := openAs("after")

	if got := renamed.AuthorityID(); got != "" {
		t.Errorf("the renamed worker has a certificate of CA %s, want none", got)
	}
	if got := renamed.FormerID(); got != "before" {
		t.Errorf("former ID = %q, want before", got)
	}
	if got := openAs("before").AuthorityID(); got != ca.ID {
		t.Errorf("CA after the change was undone = %q, want %q", got, ca.ID)
	}
}

package node_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"cohort/cli/node"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/auth/pki"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/porttest"
)

const (
	adminToken       = "admin-0123456789abcdef0123456789abcdef"
	coordinatorToken = "coordinator-0123456789abcdef0123456789abcdef"
	workerToken      = "worker-0123456789abcdef0123456789abcdef"
)

// staticCluster has three coordinators and a worker that are configured as the Helm chart configures them.
type staticCluster struct {
	t            *testing.T
	ctx          context.Context //nolint:containedctx // the test's deadline
	configs      [3]node.Coordinator
	coordinators [3]*node.CoordinatorNode
	addrs        []string
	workerDir    string
	worker       *node.WorkerNode

	mu  sync.Mutex
	log bytes.Buffer
}

func (s *staticCluster) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.log.Write(p)
}

func (s *staticCluster) logger(id string) *slog.Logger {
	return slog.New(slog.NewTextHandler(s, &slog.HandlerOptions{Level: slog.LevelDebug})).With("at", id)
}

// newStaticCluster configures the nodes on a loopback address.
func newStaticCluster(t *testing.T, host string) *staticCluster {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
	s := &staticCluster{t: t, ctx: ctx, workerDir: t.TempDir()}
	reserve := func() string {
		free, err := porttest.Reserve(1)
		s.must(err)
		return strings.Replace(free[0], "127.0.0.1", host, 1)
	}
	for k := range s.configs {
		id := fmt.Sprint("c", k)
		s.configs[k] = node.Coordinator{
			ID: id, DataDir: t.TempDir(), HTTP: reserve(), Raft: reserve(), Gossip: reserve(), Logger: s.logger(id),
			Bootstraps: func() bool { return k == 0 },
		}
		s.addrs = append(s.addrs, s.configs[k].HTTP)
	}
	s.configs[1].Join, s.configs[2].Join = []string{s.addrs[0], s.addrs[2]}, s.addrs[:2]
	t.Cleanup(func() {
		cancel()
		s.stopWorker()
		for k := range s.coordinators {
			s.stop(k)
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, token := range []string{adminToken, coordinatorToken, workerToken} {
			if strings.Contains(s.log.String(), token) {
				t.Errorf("the log contains the token %s", token)
			}
		}
		if t.Failed() {
			t.Log(s.log.String())
		}
	})
	return s
}

func (s *staticCluster) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *staticCluster) start(k int, mode string) (err error) {
	c := s.configs[k]
	if c.TLS.Mode = mode; mode != node.TLSOff {
		c.TLS.JoinToken, c.TLS.PlainAPI = coordinatorToken, true
		c.StaticTokens = access.StaticTokens{Admin: adminToken, Coordinator: coordinatorToken, Worker: workerToken}
	}
	s.coordinators[k], err = node.StartCoordinator(s.ctx, c)
	return err
}

func (s *staticCluster) startWorker(mode string) (err error) {
	c := node.Worker{
		ID: "w", DataDir: s.workerDir, Coordinators: s.addrs, Listen: "127.0.0.1:0", Cores: 1,
		TLS: node.TLS{Mode: mode}, Logger: s.logger("w"),
	}
	if mode != node.TLSOff {
		c.TLS.JoinToken = workerToken
	}
	if s.worker, err = node.StartWorker(s.ctx, c); err != nil {
		return err
	}
	return s.worker.Ready(s.ctx)
}

func (s *staticCluster) stop(k int) {
	if n := s.coordinators[k]; n != nil {
		s.coordinators[k] = nil
		s.must(n.Close())
	}
}

func (s *staticCluster) stopWorker() {
	if w := s.worker; w != nil {
		s.worker = nil
		s.must(w.Close())
	}
}

// startAll starts all nodes concurrently, and waits until every coordinator is a voter.
func (s *staticCluster) startAll(mode string) {
	s.t.Helper()
	var errs [4]error
	var starts sync.WaitGroup
	for k := range s.configs {
		starts.Go(func() { errs[k] = s.start(k, mode) })
	}
	starts.Go(func() { errs[3] = s.startWorker(mode) })
	starts.Wait()
	s.must(errors.Join(errs[:]...))
	s.awaitVoters(mode, 0)
}

// api returns a client of the coordinators at addrs.
func (s *staticCluster) api(token string, addrs ...string) *client.Client {
	api := client.New(addrs, client.Options{Actor: "ann", Token: token, Patience: 30 * time.Second})
	s.t.Cleanup(api.Close)
	return api
}

// awaitVoters waits until coordinator k is ready and belongs to a cluster of three voters.
func (s *staticCluster) awaitVoters(mode string, k int) {
	s.t.Helper()
	api := s.api("", s.addrs[k])
	if mode == node.TLSOn {
		api = s.api(adminToken, s.addrs[k])
	}
	poll.Until(s.t, "three coordinators vote", func() bool {
		all, _ := api.Coordinators(s.ctx) // empty after an error
		voters := 0
		for _, c := range all {
			if c.Voter {
				voters++
			}
		}
		return voters == 3 && s.status("http://"+s.addrs[k]+"/ready") == http.StatusOK
	})
}

// status returns the status of a GET request with the given header names and values, or 0 if there is no response.
func (s *staticCluster) status(url string, header ...string) int {
	req, err := http.NewRequestWithContext(s.ctx, http.MethodGet, url, nil)
	s.must(err)
	for k := 0; k < len(header); k += 2 {
		req.Header.Set(header[k], header[k+1])
	}
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}} //nolint:gosec // as curl -k
	r, err := transport.RoundTrip(req)
	if err != nil {
		return 0
	}
	_, _ = io.Copy(io.Discard, r.Body)
	s.must(r.Body.Close())
	return r.StatusCode
}

// createToken creates a viewer token and returns its secret.
func (s *staticCluster) createToken(api *client.Client) string {
	s.t.Helper()
	secret := access.NewSecret()
	_, err := api.CreateToken(s.ctx, wire.Token{Name: "viewer", Role: wire.AccessViewer, Hash: access.HashSecret(secret)})
	s.must(err)
	return secret
}

func codeOf(err error) wire.Code {
	if reply, ok := errors.AsType[*wire.Error](err); ok {
		return reply.Code
	}
	return ""
}

func TestStaticTokens_StartClusterAtOnce(t *testing.T) {
	t.Parallel()
	s := newStaticCluster(t, "127.0.51.1")
	s.startAll(node.TLSOn)
	admin := s.api(adminToken, s.addrs...)

	t.Run("requests need a token with and without TLS", func(t *testing.T) {
		for _, base := range []string{"https://" + s.addrs[0], "http://" + s.addrs[0], "http://" + s.addrs[1]} {
			for _, c := range []struct {
				header []string
				want   int
			}{
				{nil, http.StatusUnauthorized},
				{[]string{"Authorization", "Bearer "}, http.StatusUnauthorized},
				{[]string{"Authorization", "Bearer x" + adminToken}, http.StatusUnauthorized},
				{[]string{"Cohort-For", `{"name":"x","role":"admin","proven":true}`, wire.HeaderActor, "coordinator c2"}, http.StatusUnauthorized},
				{[]string{"Authorization", "Bearer " + workerToken}, http.StatusForbidden},
				{[]string{"Authorization", "Bearer " + coordinatorToken}, http.StatusForbidden},
				{[]string{"Authorization", "Bearer " + adminToken}, http.StatusOK},
			} {
				if got := s.status(base+"/v1/jobs", c.header...); got != c.want {
					t.Errorf("GET %s/v1/jobs with %q: status %d, want %d", base, c.header, got, c.want)
				}
			}
		}
	})
	t.Run("a token yields only its role's certificate", func(t *testing.T) {
		for _, c := range []struct {
			token, addr string
			role        wire.Role
		}{
			{workerToken, s.addrs[1], wire.RoleCoordinator},
			{coordinatorToken, s.addrs[1], wire.RoleWorker},
			{adminToken, s.addrs[1], wire.RoleCoordinator},
			{workerToken, "http://" + s.addrs[1], wire.RoleWorker},
		} {
			_, err := s.api(c.token, c.addr).Certificate(s.ctx, wire.CertificateRequest{Role: c.role, ID: "x"})
			if codeOf(err) != wire.CodeDenied {
				t.Errorf("certificate of a %s for %s at %s: got %v, want a denial", c.role, c.token, c.addr, err)
			}
		}
	})
	t.Run("a coordinator with TLS never confirms a plain connection", func(t *testing.T) {
		if err := access.ConfirmPlain(s.ctx, s.addrs[0], adminToken); !errors.Is(err, access.ErrPlain) {
			t.Errorf("got %v, want ErrPlain", err)
		}
	})
	t.Run("the static admin replaces the first admin", func(t *testing.T) {
		s.createToken(admin)
		all, err := admin.Tokens(s.ctx)
		if err != nil || len(all) != 1 || all[0].By != access.StaticAdmin {
			t.Errorf("got tokens %+v, %v; want one by %s", all, err, access.StaticAdmin)
		}
		if _, err := os.Stat(filepath.Join(s.configs[0].DataDir, node.TokenFile)); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: got %v, want no such file", node.TokenFile, err)
		}
		poll.Until(s.t, "the audit trail names the static admin", func() bool {
			files, _ := filepath.Glob(filepath.Join(s.configs[1].DataDir, "audit", "*.jsonl")) // the pattern is valid
			for _, file := range files {
				if text, _ := os.ReadFile(file); bytes.Contains(text, []byte(access.StaticAdmin)) {
					return true
				}
			}
			return false
		})
	})
	t.Run("a worker joins after a CA rotation", func(*testing.T) {
		before, err := access.Discover(s.ctx, s.addrs[0], workerToken)
		s.must(err)
		_, err = admin.RotateAuthority(s.ctx, time.Hour)
		s.must(err)
		poll.Until(s.t, "the new CA is proved", func() bool {
			after, err := access.Discover(s.ctx, s.addrs[0], workerToken)
			return err == nil && after != before
		})
		s.stopWorker()
		s.must(os.RemoveAll(s.workerDir))
		s.must(s.startWorker(node.TLSOn))
	})
	t.Run("a worker with a certificate of another CA joins again", func(*testing.T) {
		s.stopWorker()
		var unencrypted *atrest.Keyring
		credentials, err := pki.Open(s.workerDir, unencrypted.Keys(), wire.RoleWorker, "w", nil, quiet())
		s.must(err)
		other, err := pki.NewAuthority(time.Now(), nil)
		s.must(err)
		s.must(credentials.Renew(s.ctx, func(_ context.Context, q wire.CertificateRequest) (wire.CertificateReply, error) {
			cert, err := pki.Issue(other, q, time.Now())
			return wire.CertificateReply{Cert: cert, Authorities: []wire.Authority{other}}, err
		}))
		s.must(s.startWorker(node.TLSOn))
	})
}

func TestStaticTokens_FirstCoordinatorRejoinsAfterDataLoss(t *testing.T) {
	t.Parallel()
	s := newStaticCluster(t, "127.0.51.2")
	s.startAll(node.TLSOn)
	viewer := s.createToken(s.api(adminToken, s.addrs...))
	if checkup, err := s.api(adminToken, s.addrs[0]).Checkup(s.ctx); err != nil || checkup.Founds {
		t.Errorf("got Founds %t, %v; want false", checkup.Founds, err)
	}
	s.stop(0)
	s.must(os.RemoveAll(s.configs[0].DataDir))
	s.must(s.start(0, node.TLSOn))
	s.awaitVoters(node.TLSOn, 0)
	if got := s.status("https://"+s.addrs[0]+"/v1/jobs", "Authorization", "Bearer "+viewer); got != http.StatusOK {
		t.Errorf("a token from before the loss: status %d, want 200", got)
	}
}

// The nodes restart in the order in which Kubernetes would roll two StatefulSets at once. Each node must be ready
// before the next one stops.
func TestStaticTokens_MigratePlainCluster(t *testing.T) {
	t.Parallel()
	s := newStaticCluster(t, "127.0.51.3")
	s.startAll(node.TLSOff)
	viewer := s.createToken(s.api("", s.addrs...))
	for _, step := range []struct {
		mode         string
		withoutToken int
	}{{node.TLSBoth, http.StatusOK}, {node.TLSOn, http.StatusUnauthorized}} {
		s.stopWorker()
		s.must(s.startWorker(step.mode))
		for k := 2; k >= 0; k-- {
			s.coordinators[k].PrepareStop()
			s.stop(k)
			s.must(s.start(k, step.mode))
			s.awaitVoters(step.mode, k)
		}
		poll.Until(s.t, "the worker has a certificate", func() bool { return pki.Exists(s.workerDir) })
		for _, addr := range s.addrs {
			poll.Until(s.t, "the token works over TLS", func() bool {
				return s.status("https://"+addr+"/v1/jobs", "Authorization", "Bearer "+viewer) == http.StatusOK
			})
			if got := s.status("http://" + addr + "/v1/whoami"); got != step.withoutToken {
				t.Errorf("mode %s: status %d without a token, want %d", step.mode, got, step.withoutToken)
			}
		}
	}
}

func TestStaticTokens_RejectUnsafeConfiguration(t *testing.T) {
	for key, c := range map[string]node.Coordinator{
		"static_tokens.admin":       {StaticTokens: access.StaticTokens{Admin: "hunter2"}},
		"static_tokens.coordinator": {StaticTokens: access.StaticTokens{Coordinator: coordinatorToken + "\nhunter2"}},
		"static_tokens.worker":      {StaticTokens: access.StaticTokens{Coordinator: coordinatorToken, Worker: coordinatorToken}},
		"admin_token":               {StaticTokens: access.StaticTokens{Worker: workerToken}, AdminToken: workerToken},
		"tls.plain_api":             {TLS: node.TLS{Mode: node.TLSOff, PlainAPI: true}},
		"join_token":                {TLS: node.TLS{JoinToken: "hunter2"}, Join: []string{"127.0.0.1:0"}},
	} {
		c.ID, c.DataDir, c.HTTP, c.Raft, c.Logger = "c", t.TempDir(), "127.0.0.1:0", "127.0.0.1:0", quiet()
		n, err := node.StartCoordinator(t.Context(), c)
		if err == nil {
			t.Errorf("%s: the coordinator started (closing it: %v)", key, n.Close())
		} else if text := err.Error(); !strings.Contains(text, key) || strings.Contains(text, "hunter2") || strings.Contains(text, "0123456789") {
			t.Errorf("got %q, want an error that names %s and contains no token", text, key)
		}
	}
	_, err := node.StaticTokensSection{Worker: "file:empty"}.Resolve(func(string, string) (string, error) { return "", nil })
	if err == nil || !strings.Contains(err.Error(), "static_tokens.worker") {
		t.Errorf("an empty token: got %v, want an error that names the key", err)
	}
}

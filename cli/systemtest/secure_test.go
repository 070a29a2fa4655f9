package systemtest

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/cli/node"
	"cohort/coordinator/auth/access"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/porttest"
	"cohort/dataplane/support/tiertest"
	"cohort/dkt/simulate"
)

// secureCluster is a cluster with TLS whose nodes listen at 127.0.0.1, 127.0.0.2 and so on.
type secureCluster struct {
	t     *testing.T
	dir   string
	http  []string // coordinators' API addresses
	files []string // coordinators' configuration files
	env   []string // environment of the first admin

	first     string     // the bootstrap token
	processes []*running // the coordinators
}

func newSecureCluster(t *testing.T) *secureCluster {
	t.Helper()
	return newSecureClusterWith(t, "tls: {mode: on}\n")
}

// newSecureClusterWith starts a cluster whose first coordinator has the given settings, which must enable TLS.
func newSecureClusterWith(t *testing.T, settings string) *secureCluster {
	t.Helper()
	c := &secureCluster{t: t, dir: t.TempDir()}
	c.env = []string{"XDG_CONFIG_HOME=" + filepath.Join(c.dir, "home")}
	c.coordinator("c1", settings)
	path := filepath.Join(c.dir, "c1", "admin.token")
	poll.Until(t, "the first admin's token", func() bool {
		text, err := os.ReadFile(path)
		c.first = strings.TrimSpace(string(text))
		return err == nil
	})
	cohort(t, "", c.env, "login", "--token-file", path, c.http[0]).expect(t, 0, "role admin")
	return c
}

// coordinator starts a coordinator on its own loopback address.
func (c *secureCluster) coordinator(id, more string) {
	c.t.Helper()
	host := fmt.Sprintf("127.0.0.%d", len(c.http)+1)
	text := fmt.Sprintf("id: %s\ndata_dir: %s/%s\nmask: {key: public}\n%s", id, c.dir, id, more)
	for _, key := range []string{"http", "raft", "gossip", "stream"} {
		_, port, err := net.SplitHostPort(porttest.Address(c.t))
		if err != nil {
			c.t.Fatal(err)
		}
		if text += fmt.Sprintf("%s: %s:%s\n", key, host, port); key == "http" {
			c.http = append(c.http, net.JoinHostPort(host, port))
		}
	}
	c.files = append(c.files, write(c.t, id+".yaml", text))
	c.processes = append(c.processes, background(c.t, "coordinator", "--config", c.files[len(c.files)-1]))
}

func (c *secureCluster) worker(id, token string, more ...string) *running {
	text := fmt.Sprintf("id: %s\ndata_dir: %s/%s\ncoordinators: [%s]\ncores: 1\njoin_token: %q\n%s", id, c.dir, id, strings.Join(c.http, ", "), token, strings.Join(more, "\n"))
	return background(c.t, "worker", "--config", write(c.t, id+".yaml", text))
}

// run runs a command as the first admin.
func (c *secureCluster) run(args ...string) outcome {
	c.t.Helper()
	return cohort(c.t, "", c.env, args...)
}

// joinToken writes a new join token to a file, and returns "file:PATH".
func (c *secureCluster) joinToken(args ...string) string {
	c.t.Helper()
	o := c.run(append([]string{"operator", "join-token"}, args...)...)
	o.expect(c.t, 0, "")
	return "file:" + write(c.t, "token", o.out)
}

// A TLS cluster whose nodes joined with tokens trains the same weights as a cluster without TLS. It keeps working while
// its CA is rotated.
func TestTLSCluster_TrainsSameWeightsAndSurvivesCARotation(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	c := newSecureCluster(t)
	join := fmt.Sprintf("join: [%s]\njoin_token: %s\n", c.http[0], c.joinToken("--role", "coordinator"))
	c.coordinator("c2", join)
	c.coordinator("c3", join)
	any := c.joinToken()
	c.worker("w1", any)
	c.worker("w2", c.joinToken("--name", "w2"))
	poll.Until(t, "two workers", func() bool { return c.run("node", "list", "-q").out == "w1\nw2\n" })
	poll.Until(t, "three voters", func() bool { return strings.Count(c.run("node", "coordinators").out, "votes") == 2 })

	doctorSays := func(want string) {
		t.Helper()
		if o := c.run("doctor"); o.code != 0 || !strings.Contains(o.out, want) {
			t.Errorf("doctor does not say %q: %+v", want, o)
		}
	}
	doctorSays("file of c1 has no join addresses")
	text, err := os.ReadFile(c.files[0])
	if err := errors.Join(err, os.WriteFile(c.files[0], fmt.Appendf(text, "join: [%s]\n", c.http[1]), 0o600)); err != nil {
		t.Fatal(err)
	}
	doctorSays("every coordinator has join addresses, in case it loses its disk")

	events := simulated(t, simulate.Config{Students: 60, Skills: 5, Answers: 12, Seed: 3})
	job := write(t, "job.yaml", jobOf(events))
	first := c.run("job", "run", job, "-o", "json", "--set", "train.workers=2")
	first.expect(t, 0, "")
	plain := cohort(t, "", nil, "job", "run", job, "-o", "json", "--addr", startCluster(t, 1).URL())
	plain.expect(t, 0, "")
	if a, b := hashOf(t, final(t, first)), hashOf(t, final(t, plain)); a != b {
		t.Errorf("weights %s with TLS, %s without", a, b)
	}

	c.run("operator", "ca", "rotate", "--grace", "9m").expect(t, 1, "too short")
	c.run("operator", "ca", "rotate", "--grace", "1h").expect(t, 0, "new certificates within a minute")
	if n := strings.Count(c.run("operator", "ca", "show").out, "BEGIN CERTIFICATE"); n != 2 {
		t.Errorf("%d authorities are trusted after a rotation", n)
	}
	c.worker("w3", any) // the token was issued before the CA rotation, and must still work
	poll.Until(t, "a third worker", func() bool { return c.run("node", "list", "-q").out == "w1\nw2\nw3\n" })
	c.run("job", "run", job, "-o", "json", "--set", "train.workers=3", "--set", "train.seed=7").expect(t, 0, "")
}

func TestRoles_RestrictCommands(t *testing.T) {
	t.Parallel()
	c := newSecureCluster(t)
	poll.Until(t, "no file has the first admin's token", func() bool {
		_, err := os.Stat(filepath.Join(c.dir, "c1", "admin.token"))
		return errors.Is(err, fs.ErrNotExist)
	})
	stranger := []string{"XDG_CONFIG_HOME=" + t.TempDir()}
	cohort(t, c.first, stranger, "login", "--token-file", "-", c.http[0]).expect(t, 6, "was revoked")
	cohort(t, "", stranger, "job", "list", "--addr", "http://"+c.http[0]).expect(t, 1, "accepts only TLS connections; log in")
	cohort(t, "", append(stranger, "COHORT_TOKEN=guess"), "job", "list", "--addr", "https://"+c.http[0]).expect(t, 7, "cohort login")

	made := c.run("token", "create", "board", "--role", "viewer", "--ttl", "30d")
	made.expect(t, 0, "not be shown again")
	viewer := append(stranger, "COHORT_TOKEN="+strings.TrimSpace(made.out))
	cohort(t, "", viewer, "job", "list", "--addr", c.http[0]).expect(t, 0, "")
	cohort(t, "", viewer, "token", "list", "--addr", c.http[0]).expect(t, 6, "board is not allowed to do this: it requires the role admin")
	listed := c.run("token", "list")
	if !strings.Contains(listed.out, "board") || strings.Contains(listed.out, access.HashSecret(strings.Split(made.out, ".")[1])) {
		t.Errorf("tokens: %s", listed.out)
	}
	id := strings.Fields(listed.out[strings.LastIndex(listed.out[:strings.Index(listed.out, "board")], "\n")+1:])[0]
	c.run("token", "revoke", id).expect(t, 0, "is revoked")
	cohort(t, "", viewer, "job", "list", "--addr", c.http[0]).expect(t, 6, "was revoked")
	c.run("token", "revoke", id).expect(t, 4, "no token")
	c.run("token", "create", "x", "--role", "root").expect(t, 2, "want admin, operator, researcher, viewer, teacher or app")

	_, other := access.ParseToken(newSecureCluster(t).first)
	foreign := access.FormatToken(access.NewSecret(), other)
	cohort(t, "", append(stranger, "COHORT_TOKEN="+foreign), "job", "list", "--addr", c.http[0]).expect(t, 7, "a different cluster")
}

func TestJoin_RequiresTokenIssuedForTheNode(t *testing.T) {
	t.Parallel()
	c := newSecureCluster(t)
	for name, token := range map[string]string{
		"a coordinator's": c.joinToken("--role", "coordinator"), "another worker's": c.joinToken("--name", "w9"),
	} {
		o := c.worker("w1", token)
		if code := <-o.code; code != 6 || !strings.Contains(o.err.String(), "is not valid for worker w1") {
			t.Errorf("%s token: code %d, %s", name, code, o.err.String())
		}
		o.code <- 6
	}
	config := node.Worker{ID: "w1", DataDir: filepath.Join(c.dir, "w"), Coordinators: c.http, Listen: "127.0.0.1:0", TLS: node.TLS{Mode: node.TLSOn}, Logger: slog.New(slog.DiscardHandler)}
	if _, err := node.StartWorker(t.Context(), config); err == nil || !strings.Contains(err.Error(), "cohort operator join-token") {
		t.Errorf("without a token: %v", err)
	}
}

// A worker's metrics require the same role as the cluster's metrics.
func TestWorkerMetrics_RequireAuthorization(t *testing.T) {
	t.Parallel()
	c, at := newSecureCluster(t), porttest.Address(t)
	c.worker("w1", c.joinToken(), "metrics: "+at)
	poll.Until(t, "a worker", func() bool { return c.run("node", "list", "-q").out == "w1\n" })
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM([]byte(c.run("operator", "ca", "show").out)) {
		t.Fatal("no certificate")
	}
	api := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}, DisableKeepAlives: true}}
	for role, want := range map[string]int{"viewer": http.StatusOK, "app": http.StatusUnauthorized, "": http.StatusUnauthorized} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+at+"/metrics", nil)
		if err != nil {
			t.Fatal(err)
		}
		if role != "" {
			r.Header.Set("Authorization", "bearer "+strings.TrimSpace(c.run("token", "create", "x"+role, "--role", role).out))
		}
		reply, err := api.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		if reply.StatusCode != want {
			t.Errorf("role %q: %s, want %d", role, reply.Status, want)
		}
		reply.Body.Close() //nolint:errcheck // read only
	}
}

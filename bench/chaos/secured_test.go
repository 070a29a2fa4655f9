package chaos

import (
	"errors"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"cohort/coordinator/auth/pki"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
)

// secured is a cluster that is upgraded from the previous release, and then switched to TLS and encryption at rest,
// while it serves and trains.
type secured struct {
	*site
	reach  *reach
	admin  []string // the --token-file flag for admin commands, once the token exists
	secret string   // path of the file with the secret for encryption at rest
	begun  time.Time
}

const (
	loadRate    = 20                     // attempts per second, and also predictions per second
	attemptName = "attempt-of-this-test" // prefix of every attempt ID
)

// A cluster on the previous release is upgraded and switched to TLS and encryption at rest, one node at a time. Then
// its CA, gossip key and secret are rotated. No request may fail, no attempt may be lost, and training runs must
// produce the weights of a fault-free run.
func TestUpgrade_EnablesTLSAndEncryptionWithoutDowntime(t *testing.T) {
	needProcesses(t)
	before := binaryBefore(t)
	current := binary(t)
	s := newSecured(t, before)
	trainings := s.startTrainings()
	acks := &acknowledged{all: map[string][]wire.AttemptsReply{}}
	attempts := s.startTraffic(loadRate, s.send(attemptName, acks, false))
	predictions := s.startTraffic(loadRate, s.ask(&answers{last: map[int]time.Time{}}))
	during := func(what string) {
		t.Helper()
		t.Logf("%.1f s", time.Since(s.begun).Seconds())
		s.unfailing(attempts, what+", attempts")
		s.unfailing(predictions, what+", predictions")
	}

	s.Binary = current
	s.upgrade()
	during("this release")
	s.takeTokens()
	first, second := newSecretLine(), newSecretLine()
	s.writeSecrets(first)
	s.secure("c1", "c2", "c3")
	during("TLS and encrypted disks")
	wrapped := s.wrappedBy("c1")
	s.as("operator", "ca", "rotate")
	s.writeSecrets(second, first)
	s.secure("w1", "w2")
	s.awaitNewKeys(wrapped)
	during("another authority, key of gossip and secret")
	s.writeSecrets(second)
	s.killEach()
	attempts.Stop()
	predictions.Stop()
	during("each coordinator killed")
	if err := trainings.stop(); err != nil {
		t.Error(err)
	}
	s.refusesPlain()
	s.API = s.asWorker("w1") // only nodes may read the attempt log
	s.replay(acks, 1)
	s.Close()
	s.isNowhere(attemptName)
}

// newSecured starts a cluster with the given binary and deploys a model.
func newSecured(t *testing.T, binary string) *secured {
	t.Helper()
	s := &secured{site: newSiteOf(t, binary, Layout{Coordinators: 3, Workers: 2}), reach: newReach(), begun: time.Now()}
	s.secret = filepath.Join(s.Dir, "secret")
	s.client = &Client{"http://" + s.HTTP, &http.Client{Transport: &balancer{next: s.reach, addrs: s.Addrs}}}
	s.API = client.New(s.Addrs, client.Options{Actor: "test", HTTP: &http.Client{Transport: s.reach}, Patience: time.Minute})
	t.Cleanup(s.API.Close)
	for _, id := range []string{"c1", "c2", "c3"} {
		s.awaitCoordinator(id)
	}
	s.train(1, gatesOpen, "correct")
	s.do("deploy", "start", served+"@1", "-q", "--p99", "0s", "--calibration", "0")
	s.awaitReplicas()
	return s
}

// awaitCoordinator waits until the given coordinator reports three voters and a leader.
func (s *secured) awaitCoordinator(id string) {
	s.t.Helper()
	at := s.Addrs[int(id[1]-'1')]
	one := client.New([]string{at}, client.Options{HTTP: &http.Client{Transport: s.reach, Timeout: time.Second}, Patience: time.Millisecond})
	s.poll(id+" among three voters", func() bool {
		all, err := one.Coordinators(s.ctx)
		return err == nil && voters(3)(all) && slices.ContainsFunc(all, func(c wire.Coordinator) bool { return c.Leader })
	})
}

func (s *secured) awaitReplicas() {
	s.t.Helper()
	s.poll("two replicas", func() bool {
		d, _, err := s.API.Deployment(s.ctx, served, 0, 0)
		if err != nil || !live(1)(d) || d.Versions[0].Ready != 2 {
			return false
		}
		all, err := s.API.Nodes(s.ctx)
		return err == nil && !slices.ContainsFunc(all, func(n wire.NodeView) bool { return n.Status != wire.NodeReady })
	})
}

// renew adds lines to a node's configuration file and restarts the node gracefully. A new line replaces an existing
// line with the same key.
func (s *secured) renew(id string, lines ...string) {
	s.t.Helper()
	start := time.Now()
	path := filepath.Join(s.Dir, id+".yaml")
	text, err := os.ReadFile(path)
	if err != nil {
		s.t.Fatal(err)
	}
	all := strings.Split(strings.TrimSpace(string(text)), "\n")
	for _, line := range lines {
		key, _, _ := strings.Cut(line, ":")
		all = append(slices.DeleteFunc(all, func(l string) bool { return strings.HasPrefix(l, key+":") }), line)
	}
	if err := errors.Join(os.WriteFile(path, []byte(strings.Join(all, "\n")+"\n"), 0o600), s.Terminate(id), s.Start(id)); err != nil {
		s.t.Fatal(err)
	}
	ended := time.Since(start)
	if strings.HasPrefix(id, "w") {
		s.awaitReplicas()
	} else {
		s.awaitCoordinator(id)
	}
	s.t.Logf("%s with %s: ended after %.1f s, back after %.1f s", id, lines[0], ended.Seconds(), time.Since(start).Seconds())
}

// upgrade restarts the nodes with this release and finishes the upgrade. Afterwards, the coordinators accept both TLS
// and plain connections.
func (s *secured) upgrade() {
	s.t.Helper()
	for _, id := range []string{"c1", "c2", "c3"} {
		s.renew(id, "tls: {mode: both}")
	}
	for _, id := range []string{"w1", "w2"} { // workers of the previous release cannot run all tasks of this release
		s.renew(id, "log: info")
	}
	s.do("operator", "upgrade", "finish")
	s.poll("the first admin's token", func() bool {
		found, _ := filepath.Glob(filepath.Join(s.Dir, "c*", "admin.token"))
		if len(found) == 1 {
			s.admin = []string{"--token-file", found[0]}
		}
		return len(found) == 1
	})
}

// as runs a command as the admin.
func (s *secured) as(args ...string) string {
	s.t.Helper()
	return s.do(append(args, s.admin...)...)
}

// takeTokens gives the test's clients an API token, and restarts the workers with a join token and TLS.
func (s *secured) takeTokens() {
	s.t.Helper()
	token := strings.TrimSpace(s.as("token", "create", "programs", "--role", "admin"))
	s.reach.token.Store(&token)
	join := filepath.Join(s.Dir, "worker.token")
	if err := os.WriteFile(join, []byte(s.as("operator", "join-token")), 0o600); err != nil {
		s.t.Fatal(err)
	}
	for _, id := range []string{"w1", "w2"} {
		s.renew(id, "tls: {mode: both}", "join_token: file:"+join)
	}
}

// secure restarts nodes with mandatory TLS and encryption at rest.
func (s *secured) secure(ids ...string) {
	s.t.Helper()
	for _, id := range ids {
		s.renew(id, "tls: {mode: on}", "at_rest: {key: file:"+s.secret+"}")
	}
}

// writeSecrets writes the secrets for encryption at rest. The newest secret comes first.
func (s *secured) writeSecrets(lines ...string) {
	s.t.Helper()
	if err := os.WriteFile(s.secret, []byte(strings.Join(lines, "")), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// awaitNewKeys waits until every node uses the gossip key that came with the new CA, and has rewrapped its data keys.
// before is the ID of the old key-encryption key.
func (s *secured) awaitNewKeys(before string) {
	s.t.Helper()
	for _, id := range s.IDs() {
		s.poll(id+" takes the new secret", func() bool { return s.wrappedBy(id) != before })
		s.poll(id+" takes the new key of gossip", func() bool { return s.logged(id, "gossip is encrypted with a new key") })
	}
}

// logged reports whether a node has logged the given text since its last start.
func (s *secured) logged(id, line string) bool {
	text, err := os.ReadFile(s.LogFile(id))
	_, last, _ := strings.Cut(string(text[strings.LastIndex("\n"+string(text), "\nended: ")+1:]), "\n")
	return err == nil && strings.Contains(last, line)
}

// killEach kills and restarts each coordinator, which must then work with only the new secret.
func (s *secured) killEach() {
	s.t.Helper()
	for _, id := range []string{"c1", "c2", "c3"} {
		if err := errors.Join(s.Signal(id, syscall.SIGKILL), s.Start(id)); err != nil {
			s.t.Fatal(err)
		}
		s.awaitCoordinator(id)
	}
}

// asWorker returns a client with a worker's certificate.
func (s *secured) asWorker(id string) *client.Client {
	s.t.Helper()
	dir, log := filepath.Join(s.Dir, id), slog.New(slog.DiscardHandler)
	keys, err := atrest.Setting{Key: "file:" + s.secret}.OpenExisting(dir, "test", log)
	if err != nil {
		s.t.Fatal(err)
	}
	certificate, err := pki.Open(dir, keys.Keys(), wire.RoleWorker, id, nil, log)
	if err != nil {
		s.t.Fatal(err)
	}
	dial := certificate.Dialer(new(net.Dialer).DialContext, false, wire.RoleCoordinator)
	api := client.New(s.Addrs, client.Options{HTTP: &http.Client{Transport: &http.Transport{DialContext: dial}}, Patience: time.Minute})
	s.t.Cleanup(api.Close)
	return api
}

// refusesPlain checks that every coordinator rejects requests without TLS.
func (s *secured) refusesPlain() {
	s.t.Helper()
	for _, addr := range s.Addrs {
		plain := client.New([]string{addr}, client.Options{Patience: time.Millisecond})
		if _, err := plain.Status(s.ctx); err == nil {
			s.t.Errorf("%s answers without TLS", addr)
		}
		plain.Close()
	}
}

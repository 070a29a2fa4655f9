package chaos

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/auth/pki"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// newSecuredRefounding starts three coordinators with TLS. c1 creates the CA.
func newSecuredRefounding(t *testing.T) *refounding {
	t.Helper()
	s := beginRefounding(t, "tls: {mode: on}")
	s.must(s.Start("c1"))
	s.token = s.firstToken()
	s.api = client.New(s.addrs, client.Options{Actor: "trio", Patience: time.Minute, Token: s.token})
	t.Cleanup(s.api.Close)
	for _, id := range []string{"c2", "c3"} {
		path := filepath.Join(s.Dir, id+".yaml")
		text, err := os.ReadFile(path)
		s.must(err)
		s.must(os.WriteFile(path, append(text, "join_token: "+s.joinToken(wire.RoleCoordinator)+"\n"...), 0o600))
	}
	s.must(s.Start("c2", "c3"))
	s.until("three voters", voters(3))
	return s
}

// firstToken waits for the initial admin token of the cluster that c1 has bootstrapped, and returns it.
func (s *refounding) firstToken() string {
	s.t.Helper()
	var text []byte
	poll.UntilNoError(s.t, "the first admin's token", func() (err error) {
		text, err = os.ReadFile(filepath.Join(s.Dir, "c1", "admin.token"))
		return err
	})
	return strings.TrimSpace(string(text))
}

// joinToken writes a new join token for a role to a file, and returns "file:PATH".
func (s *refounding) joinToken(role wire.Role) string {
	s.t.Helper()
	secret := access.NewSecret()
	_, err := s.api.CreateToken(s.ctx, wire.Token{Name: "join", Role: wire.AccessNode, Node: role, Hash: access.HashSecret(secret)})
	s.must(err)
	_, authority := access.ParseToken(s.token)
	path := filepath.Join(s.Dir, secret+".token")
	s.must(os.WriteFile(path, []byte(access.FormatToken(secret, authority)), 0o600))
	return "file:" + path
}

// asNode returns a client that may read the attempt log. With TLS, that requires a worker's certificate.
func (s *refounding) asNode() *client.Client {
	s.t.Helper()
	if s.token == "" {
		return s.api
	}
	return joinAsReader(s.ctx, s.t, s.addrs, strings.TrimPrefix(s.joinToken(wire.RoleWorker), "file:"))
}

// joinAsReader exchanges the join token in tokenFile for a worker certificate, and returns a client that uses it.
func joinAsReader(ctx context.Context, t testing.TB, addrs []string, tokenFile string) *client.Client {
	t.Helper()
	token, err := os.ReadFile(tokenFile)
	if err != nil {
		t.Fatal(err)
	}
	joining := client.New(addrs, client.Options{Token: strings.TrimSpace(string(token)), Patience: time.Minute})
	defer joining.Close()
	certificate, err := pki.Open("", nil, wire.RoleWorker, "reader", nil, slog.New(slog.DiscardHandler))
	if err == nil {
		err = certificate.Renew(ctx, joining.Certificate)
	}
	if err != nil {
		t.Fatal(err)
	}
	dial := certificate.Dialer(new(net.Dialer).DialContext, false, wire.RoleCoordinator)
	api := client.New(addrs, client.Options{HTTP: &http.Client{Transport: &http.Transport{DialContext: dial}}, Patience: time.Minute})
	t.Cleanup(api.Close)
	return api
}

// foundAgain starts c1 with an empty data directory, so that it bootstraps a new cluster with its own CA. It then sends
// attempts and a job to that cluster.
func (s *refounding) foundAgain(round string) {
	s.t.Helper()
	s.must(s.Start("c1"))
	own := client.New(s.addrs[:1], client.Options{Token: s.firstToken(), Patience: time.Minute})
	defer own.Close()
	for n := range 30 {
		id := fmt.Sprintf("%s-founder-%d", round, n)
		_, err := own.SendAttempts(s.ctx, "", fmt.Sprint("student-", n%7), []wire.Attempt{{ID: id, Skill: "1", Correct: true}})
		s.must(err)
		s.note(id, true)
	}
	s.submit(s.ctx, own, round+"-founder")
}

// In a TLS cluster, coordinator c1 loses its data directory. Without a join list, c1 bootstraps a new cluster that the
// others do not trust. Once c1 gets a join list and a join token, it rejoins the others and resends the writes that it
// accepted in the meantime. If c1 has both settings from the start, it does not bootstrap. No acknowledged write may be
// lost, no directory may need manual deletion, and no process may exit.
func TestBootstrap_FirstCoordinatorRejoinsTLSClusterAfterDataLoss(t *testing.T) {
	t.Parallel() // the test mostly waits for elections and asserts no durations
	joinGroup(t, "bootstrap")
	rounds := foundings(t)
	for name, bootstraps := range map[string]bool{"without join": true, "with join": false} {
		t.Run(name, func(t *testing.T) {
			s := newSecuredRefounding(t)
			lacking, start := 0, time.Now()
			for k := range rounds {
				round := fmt.Sprint("round", k)
				s.write(round)
				s.byFirst(3)
				s.kill("c1")
				s.wipe()
				if bootstraps {
					s.writeFile()
					s.foundAgain(round)
					s.until("the others have a cluster", voters(2))
					s.kill("c1")
				}
				s.writeFile(s.joinOthers(), "join_token: "+s.joinToken(wire.RoleCoordinator))
				s.must(s.Start("c1"))
				if bootstraps {
					s.rejoined()
				}
				lacking += s.check()
			}
			t.Logf("%d times in %v: %d attempts acknowledged, none lost; %d other writes listed", rounds, time.Since(start).Round(time.Second), len(s.attempts), lacking)
		})
	}
}

package node_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/cli/node"
	"cohort/coordinator/auth/pki"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// storedAuthority reads the CA from a stopped coordinator's data directory.
func (s *staticCluster) storedAuthority(k int) wire.Authority {
	s.t.Helper()
	stored, err := consensus.OpenSurvivor(filepath.Join(s.configs[k].DataDir, "raft"), true, nil, quiet())
	s.must(err)
	s.must(stored.Close())
	return stored.State.Read().Authorities(nil)[0]
}

// expire gives a stopped node a certificate that expired an hour ago.
func (s *staticCluster) expire(ca wire.Authority, dir string, role wire.Role, id string) *pki.Credentials {
	s.t.Helper()
	return s.issueAt(time.Now().Add(-pki.CertificateLife-time.Hour), ca, dir, role, id)
}

func (s *staticCluster) issueAt(at time.Time, ca wire.Authority, dir string, role wire.Role, id string) *pki.Credentials {
	s.t.Helper()
	credentials, err := pki.Open(dir, nil, role, id, nil, quiet())
	s.must(err)
	s.must(credentials.Renew(s.ctx, func(_ context.Context, q wire.CertificateRequest) (wire.CertificateReply, error) {
		cert, err := pki.Issue(ca, q, at)
		return wire.CertificateReply{Cert: cert, Authorities: pki.Public([]wire.Authority{ca}, time.Now())}, err
	}))
	return credentials
}

func TestExpiredCertificates_AreReplacedAtStartup(t *testing.T) {
	t.Parallel()
	s := newStaticCluster(t, "127.0.51.21")
	s.startAll(node.TLSOn)
	s.stopWorker()
	for k := range s.configs {
		s.stop(k)
	}
	ca := s.storedAuthority(0)
	for _, c := range s.configs {
		s.expire(ca, c.DataDir, wire.RoleCoordinator, c.ID)
	}
	s.issueAt(time.Now().AddDate(1, 0, 0), ca, s.configs[1].DataDir, wire.RoleCoordinator, s.configs[1].ID) // by a wrong clock
	s.expire(ca, s.workerDir, wire.RoleWorker, "w")
	s.must(os.RemoveAll(filepath.Join(s.configs[2].DataDir, "raft"))) // so c2 needs its join token
	s.startAll(node.TLSOn)
	s.awaitVoters(node.TLSOn, 2)
	s.stopWorker()

	t.Run("a worker without a valid token asks for a new token", func(t *testing.T) {
		s.expire(ca, s.workerDir, wire.RoleWorker, "w")
		for _, settings := range []node.TLS{{}, {Mode: node.TLSBoth}, {JoinToken: "cohort.revoked." + ca.ID}} {
			c := node.Worker{ID: "w", DataDir: s.workerDir, Coordinators: s.addrs, Listen: "127.0.0.1:0", TLS: settings, Logger: quiet()}
			_, err := node.StartWorker(s.ctx, c)
			if err == nil || !strings.Contains(err.Error(), "expired on") || !strings.Contains(err.Error(), "operator join-token") {
				t.Errorf("%+v: got %v, want the expiry and the advice to create a token", settings, err)
			}
		}
	})
	t.Run("a running worker joins again", func(t *testing.T) {
		credentials := s.expire(ca, "", wire.RoleWorker, "w")
		stop := node.StartRenewing(s.ctx, credentials, workerToken, s.addrs)
		defer stop()
		poll.Until(t, "a new certificate", func() bool { return !credentials.Expired(time.Now()) })
	})
}

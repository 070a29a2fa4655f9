//go:build quarter

package systemtest

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/auth/pki"
	"cohort/coordinator/client"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/ops/keys"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/worker"
)

// tlsSchool is a simulated cluster with TLS. It sets up its nodes as cli/node does, which needs real sockets.
type tlsSchool struct {
	*school
	adminToken string
	seed       string   // the only coordinator address in the worker's configuration
	learned    []string // the addresses that the worker has learned
}

func (s *tlsSchool) addrOf(id string) string {
	return net.JoinHostPort(s.net.Host(id).IP, strconv.Itoa(httpPort))
}

// clientWith returns a client that trusts only the CA in its token, as the CLI does.
func (s *tlsSchool) clientWith(token string) *client.Client {
	_, authority := access.ParseToken(token)
	transport := &http.Transport{DialTLSContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := s.net.Host("office").Dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		host, _, err := net.SplitHostPort(addr)
		return tls.Client(conn, access.ClientConfig(host, authority)), err
	}}
	s.apis = append(s.apis, transport)
	var addrs []string
	for _, id := range s.ids {
		addrs = append(addrs, s.addrOf(id))
	}
	return client.New(addrs, client.Options{HTTP: &http.Client{Transport: transport}, Token: token, Patience: 30 * time.Second})
}

func (s *tlsSchool) admin() *client.Client { return s.clientWith(s.adminToken) }

func (s *tlsSchool) createToken(t wire.Token, life time.Duration) (text, id string) {
	api := s.admin()
	ca, err := api.Authorities(s.t.Context())
	s.must(err)
	secret := access.NewSecret()
	t.Hash = access.HashSecret(secret)
	t.Expires = time.Now().Add(life).UnixMilli()
	r, err := api.CreateToken(s.t.Context(), t)
	s.must(err)
	return access.FormatToken(secret, ca.Authorities[0].ID), r.ID
}

func (s *tlsSchool) openCredentials(role wire.Role, id string) *pki.Credentials {
	dir := filepath.Join(s.dir, id)
	s.must(os.MkdirAll(dir, 0o700))
	credentials, err := pki.Open(dir, nil, role, id, []string{s.net.Host(id).IP}, s.log)
	s.must(err)
	return credentials
}

// certify gets a stopped node a certificate with a new join token.
func (s *tlsSchool) certify(role wire.Role, id string) {
	token, _ := s.createToken(wire.Token{Name: "join", Role: wire.AccessNode, Node: role}, time.Hour)
	s.must(s.openCredentials(role, id).Renew(s.t.Context(), s.clientWith(token).Certificate))
}

func (s *tlsSchool) secureCoordinator(c *coordinator.Config) {
	s.setUpCoordinator(c)
	host := s.net.Host(c.ID)
	credentials := s.openCredentials(wire.RoleCoordinator, c.ID)
	s.must(keys.RenewFromDisk(credentials, c.DataDir, nil, s.log))
	c.Credentials = credentials
	c.MaskReference = mask.Public
	c.CertificateEnds = credentials.Expiry
	c.Gossip.Keys = credentials.GossipKeys()
	c.HTTP = pki.Listen(c.HTTP, credentials.PublicServer(nil), false)
	c.Dial = credentials.Dialer(host.Dial, false, wire.RoleCoordinator, wire.RoleWorker)

	l := pki.Listen(host.Listen(raftPort), credentials.Server(wire.RoleCoordinator), false)
	var err error
	c.Raft, err = consensus.NewTransportOver(l, l.Addr().String(), credentials.Dialer(host.Dial, false, wire.RoleCoordinator), s.log)
	s.must(err)
	c.Peers = nil
	if len(c.Join) == 0 {
		c.Peers = []consensus.Peer{{ID: c.ID, Addr: l.Addr().String()}}
	}
}

// workerClient returns the worker's client, which knows only the seed and the learned addresses.
func (s *tlsSchool) workerClient(credentials *pki.Credentials) *client.Client {
	transport := &http.Transport{DialContext: credentials.Dialer(s.net.Host("w1").Dial, false, wire.RoleCoordinator)}
	s.apis = append(s.apis, transport)
	api := client.New([]string{s.seed}, client.Options{HTTP: &http.Client{Transport: transport}, Patience: 10 * time.Second})
	api.SetMembers(s.learned)
	return api
}

func (s *tlsSchool) secureWorker(c *worker.Config) {
	credentials := s.openCredentials(wire.RoleWorker, c.ID)
	api := s.workerClient(credentials)
	ca, err := api.Authorities(s.t.Context())
	s.must(err)
	if credentials.Due(ca.Authorities, time.Now()) {
		s.must(credentials.Renew(s.t.Context(), api.Certificate))
	}
	c.API = api
	c.Blobs = api.Blobs(lake.ErrNotFound, lake.ErrCorrupt)
	c.Resources.MemoryMB = 16_000
	c.SetCoordinators = func(addrs []string) {
		api.SetMembers(addrs)
		s.learned = addrs
	}
	c.Serve = func(context.Context) (net.Listener, string, error) {
		l := pki.Listen(s.net.Host(c.ID).Listen(0), credentials.Server(wire.RoleCoordinator), false)
		return l, l.Addr().String(), nil
	}
}

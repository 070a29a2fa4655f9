package pki

import (
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/wire"
)

// Errors of connections between nodes.
var (
	errNotReady = errors.New("this node has no certificate yet")
	// errOtherNode is wrapped where the other side speaks TLS but is not a node that may take part.
	errOtherNode = errors.New("the peer is not a node of this cluster")
)

// Server returns the settings of a listener for nodes of the given roles only.
func (c *Credentials) Server(peers ...wire.Role) *tls.Config {
	config := c.config(peers)
	config.ClientAuth = tls.RequireAnyClientCert // config's VerifyConnection verifies it
	return config
}

// PublicServer returns the settings of a listener for nodes and people. A node proves who it is by
// its certificate, see Peer. own is another certificate, which those get who ask for one of its
// names; nil: there is none.
func (c *Credentials) PublicServer(own func() *tls.Certificate) *tls.Config {
	config := c.config([]wire.Role{wire.RoleCoordinator, wire.RoleWorker})
	config.ClientAuth = tls.RequestClientCert
	verify := config.VerifyConnection
	config.VerifyConnection = func(s tls.ConnectionState) error {
		if len(s.PeerCertificates) == 0 {
			return nil
		}
		return verify(s)
	}
	if own != nil {
		internal := config.GetCertificate
		config.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			if cert := own(); cert != nil && hello.ServerName != "" && cert.Leaf.VerifyHostname(hello.ServerName) == nil {
				return cert, nil
			}
			return internal(hello)
		}
	}
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return c.nameAuthorities(config), nil }
	return config
}

// nameAuthorities returns the settings with the authorities of the moment in the request for a certificate (RFC
// 8446, section 4.2.4). A browser offers only certificates of those, and people have none.
func (c *Credentials) nameAuthorities(config *tls.Config) *tls.Config {
	named := config.Clone()
	if i := c.now(); i != nil {
		named.ClientCAs = i.trusted(time.Now())
	}
	return named
}

// Client returns the settings of a connection to a node of one of the given roles.
func (c *Credentials) Client(peers ...wire.Role) *tls.Config { return c.config(peers) }

func (c *Credentials) config(peers []wire.Role) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return c.certificate()
		},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return c.certificate()
		},
		// Nodes are known by what their certificates say, not by their addresses, and authorities
		// change while the program runs: VerifyConnection checks the chain.
		InsecureSkipVerify: true, //nolint:gosec // see above
		VerifyConnection:   func(s tls.ConnectionState) error { return c.verify(s, peers) },
	}
}

func (c *Credentials) certificate() (*tls.Certificate, error) {
	if i := c.now(); i != nil {
		return &i.chain, nil
	}
	return nil, errNotReady
}

// verify checks that a peer's certificate is signed by a trusted authority and is that of a node of
// one of the given roles.
func (c *Credentials) verify(s tls.ConnectionState, peers []wire.Role) error {
	i := c.now()
	if i == nil {
		return errNotReady
	}
	if len(s.PeerCertificates) == 0 {
		return errors.New("the peer has no certificate")
	}
	now := time.Now()
	if err := access.VerifyChain(s.PeerCertificates, i.trusted(now), "", now); err != nil {
		return fmt.Errorf("%w: %w", errOtherNode, err)
	}
	role, id := Peer(s)
	if !slices.Contains(peers, role) {
		return fmt.Errorf("%w: %s %s, want a %s", errOtherNode, role, id, joinRoles(peers))
	}
	return nil
}

func joinRoles(roles []wire.Role) string {
	var names []string
	for _, r := range roles {
		names = append(names, string(r))
	}
	return strings.Join(names, " or ")
}

// Peer returns which node a verified certificate is for; empty if the other side has none.
func Peer(s tls.ConnectionState) (role wire.Role, id string) {
	if len(s.PeerCertificates) == 0 || len(s.PeerCertificates[0].Subject.OrganizationalUnit) != 1 {
		return "", ""
	}
	subject := s.PeerCertificates[0].Subject
	return wire.Role(subject.OrganizationalUnit[0]), subject.CommonName
}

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
	// errForeignNode is wrapped in the error for a peer that uses TLS but has an untrusted certificate or the wrong role.
	errForeignNode = errors.New("the peer is not a node of this cluster")
)

// Server returns a TLS server configuration that accepts only nodes with the given roles.
func (c *Credentials) Server(peers ...wire.Role) *tls.Config {
	config := c.config(peers)
	config.ClientAuth = tls.RequireAnyClientCert // VerifyConnection verifies the certificate
	return config
}

// PublicServer returns a TLS server configuration that accepts both nodes and users. A node authenticates with its
// certificate; see Peer. The optional function own supplies an additional server certificate, which is presented to
// clients that request one of its names (SNI).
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
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return c.withClientCAs(config), nil }
	return config
}

// withClientCAs returns a copy of config that lists the currently trusted CAs in the request for a client certificate
// (RFC 8446, section 4.2.4). This keeps browsers from prompting for a certificate: they offer only certificates from
// the listed CAs, and users have none.
func (c *Credentials) withClientCAs(config *tls.Config) *tls.Config {
	named := config.Clone()
	if i := c.currentIdentity(); i != nil {
		named.ClientCAs = i.trusted(time.Now())
	}
	return named
}

// Client returns a TLS client configuration for connecting to a node with one of the given roles.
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
		// Nodes are identified by their certificates and not by their addresses, and the CAs change at run time.
		// VerifyConnection therefore checks the chain instead.
		InsecureSkipVerify: true, //nolint:gosec // see above
		VerifyConnection:   func(s tls.ConnectionState) error { return c.verify(s, peers) },
	}
}

func (c *Credentials) certificate() (*tls.Certificate, error) {
	if i := c.currentIdentity(); i != nil {
		return &i.chain, nil
	}
	return nil, errNotReady
}

// verify checks that a trusted CA signed the peer's certificate and that the certificate has one of the given roles.
func (c *Credentials) verify(s tls.ConnectionState, peers []wire.Role) error {
	i := c.currentIdentity()
	if i == nil {
		return errNotReady
	}
	if len(s.PeerCertificates) == 0 {
		return errors.New("the peer has no certificate")
	}
	now := time.Now()
	if err := access.VerifyChain(s.PeerCertificates, i.trusted(now), "", now); err != nil {
		return fmt.Errorf("%w: %w", errForeignNode, err)
	}
	role, id := Peer(s)
	if !slices.Contains(peers, role) {
		return fmt.Errorf("%w: it is %s %s, but a %s is required", errForeignNode, role, id, joinRoles(peers))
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

// Peer returns the role and node ID in the peer's verified certificate. Both are empty if the peer has no certificate.
func Peer(s tls.ConnectionState) (role wire.Role, id string) {
	if len(s.PeerCertificates) == 0 || len(s.PeerCertificates[0].Subject.OrganizationalUnit) != 1 {
		return "", ""
	}
	subject := s.PeerCertificates[0].Subject
	return wire.Role(subject.OrganizationalUnit[0]), subject.CommonName
}

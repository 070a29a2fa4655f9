package access

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"cohort/coordinator/wire"
)

// VerifyChain verifies the first certificate, using the others as intermediates. The certificate must be valid for
// host, unless host is empty.
func VerifyChain(certs []*x509.Certificate, roots *x509.CertPool, host string, now time.Time) error {
	between := x509.NewCertPool()
	for _, cert := range certs[1:] {
		between.AddCert(cert)
	}
	_, err := certs[0].Verify(x509.VerifyOptions{
		Roots: roots, Intermediates: between, DNSName: host, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	})
	return err
}

// ErrOtherAuthority means that a server's certificate is signed neither by the CA in the token nor by a CA that this
// machine trusts.
var ErrOtherAuthority = errors.New("the server's certificate is not signed by the certificate authority (CA) in the token: " +
	"either this is a different cluster, or its CA was replaced; log in with a new token. If a proxy terminates TLS, this machine must trust its certificate")

// Dial connects to a cluster over TLS. The server's certificate must be valid for the host of addr. It must be signed
// by the CA whose ID is authority, or by a CA that this machine trusts.
func Dial(ctx context.Context, dialer *net.Dialer, network, addr, authority string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, err
	}
	d := tls.Dialer{NetDialer: dialer, Config: ClientConfig(host, authority)}
	return d.DialContext(ctx, network, addr)
}

// ClientConfig returns the TLS configuration with which Dial connects to a host.
func ClientConfig(host, authority string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS12, ServerName: host, NextProtos: []string{"http/1.1"},
		InsecureSkipVerify: true, //nolint:gosec // VerifyConnection checks the chain against the pinned CA hash
		VerifyConnection:   func(s tls.ConnectionState) error { return verifyServer(s.PeerCertificates, host, authority) },
	}
}

func verifyServer(certs []*x509.Certificate, host, authority string) error {
	k := slices.IndexFunc(certs, func(c *x509.Certificate) bool { return AuthorityID(c.Raw) == authority })
	if k < 0 {
		if VerifyChain(certs, nil, host, time.Now()) == nil { // nil selects the system's roots
			return nil
		}
		return ErrOtherAuthority
	}
	roots := x509.NewCertPool()
	roots.AddCert(certs[k])
	err := VerifyChain(certs, roots, host, time.Now())
	if other, ok := errors.AsType[x509.HostnameError](err); ok {
		return fmt.Errorf("%w: use one of these names, or add the name to tls.names in the coordinators' configuration files", other)
	}
	// A worker chooses the host names in its certificate, so it could otherwise pose as a coordinator and collect tokens.
	if err == nil && slices.Contains(certs[0].Subject.OrganizationalUnit, string(wire.RoleWorker)) {
		return errors.New("the server's certificate belongs to a worker: use the address of a coordinator")
	}
	return err
}

// ErrPlain means that a server does not use TLS.
var ErrPlain = errors.New("the server does not use TLS")

// FindAuthority returns the ID of the CA that signed a cluster's certificate. The caller must confirm the ID before
// trusting it. The ID is empty if this machine already trusts the certificate.
func FindAuthority(ctx context.Context, dialer *net.Dialer, addr string) (id string, err error) {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return "", err
	}
	d := tls.Dialer{NetDialer: dialer, Config: &tls.Config{
		MinVersion: tls.VersionTLS12, ServerName: host,
		InsecureSkipVerify: true, //nolint:gosec // nothing is sent, and the caller asks the user to confirm the result
	}}
	conn, err := d.DialContext(ctx, "tcp", addr)
	if _, plain := errors.AsType[tls.RecordHeaderError](err); plain {
		return "", ErrPlain
	}
	if err != nil {
		return "", err
	}
	defer conn.Close() //nolint:errcheck // nothing was sent
	secure, _ := conn.(*tls.Conn)
	certs := secure.ConnectionState().PeerCertificates
	if VerifyChain(certs, nil, host, time.Now()) == nil {
		return "", nil
	}
	for _, c := range certs[1:] {
		if c.CheckSignatureFrom(c) == nil && verifyServer(certs, host, AuthorityID(c.Raw)) == nil {
			return AuthorityID(c.Raw), nil
		}
	}
	return "", errors.New("the server's certificate is not signed by the cluster's certificate authority (CA) or by any CA that this machine trusts")
}

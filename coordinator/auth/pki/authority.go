// Package pki issues the TLS certificates with which nodes authenticate each other and clients
// authenticate the cluster. Each certificate authority (CA) is a record in the replicated state, so
// that every coordinator can sign certificates.
//
// A certificate contains the node's name (CommonName) and role (OrganizationalUnit). Nodes verify
// both fields but never the address, which may change. Clients verify the address.
package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/big"
	"net"
	"slices"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/wire"
)

// Certificate lifetimes. A node renews its certificate after a third of the lifetime, so a node that was offline for
// weeks still has a valid certificate.
const (
	CertificateLife = 90 * 24 * time.Hour
	authorityLife   = 20 * 365 * 24 * time.Hour
	clockSkew       = time.Hour // tolerated difference between the clocks of two machines
)

// NewAuthority creates a CA. The before argument is the previous CA, or nil. The previous CA cross-signs the new CA, so
// that peers that trust only the previous CA accept the new CA's certificates.
func NewAuthority(now time.Time, before *wire.Authority) (wire.Authority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return wire.Authority{}, fmt.Errorf("create certificate authority: %w", err)
	}
	name := rand.Text() // gives each CA a unique name
	template := &x509.Certificate{
		SerialNumber: serialNumber(), Subject: pkix.Name{CommonName: "cohort " + name[:8]},
		NotBefore: now.Add(-clockSkew), NotAfter: now.Add(authorityLife),
		KeyUsage: x509.KeyUsageCertSign, BasicConstraintsValid: true, IsCA: true,
	}
	a := wire.Authority{Since: now.UnixMilli(), Gossip: make([]byte, 32)}
	_, _ = rand.Read(a.Gossip) // never fails
	if a.Cert, err = x509.CreateCertificate(rand.Reader, template, template, key.Public(), key); err != nil {
		return a, fmt.Errorf("create certificate authority: %w", err)
	}
	if a.Key, err = x509.MarshalPKCS8PrivateKey(key); err != nil {
		return a, fmt.Errorf("create certificate authority: %w", err)
	}
	a.ID = access.AuthorityID(a.Cert)
	if before == nil {
		return a, nil
	}
	parent, signer, err := parseAuthority(*before)
	if err != nil {
		return a, err
	}
	template.SerialNumber = serialNumber()
	if a.Cross, err = x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer); err != nil {
		return a, fmt.Errorf("cross-sign the new CA with the previous CA: %w", err)
	}
	return a, nil
}

// parseAuthority returns a CA's certificate and private key.
func parseAuthority(a wire.Authority) (*x509.Certificate, crypto.Signer, error) {
	cert, err := x509.ParseCertificate(a.Cert)
	if err != nil {
		return nil, nil, fmt.Errorf("parse the certificate of CA %s: %w", a.ID, err)
	}
	key, err := x509.ParsePKCS8PrivateKey(a.Key)
	if signer, ok := key.(crypto.Signer); ok && err == nil {
		return cert, signer, nil
	}
	return nil, nil, fmt.Errorf("CA %s has no private key", a.ID) // the parser's error might contain a part of the key
}

// Issue signs a node's certificate.
func Issue(a wire.Authority, q wire.CertificateRequest, now time.Time) ([]byte, error) {
	if q.ID == "" || (q.Role != wire.RoleCoordinator && q.Role != wire.RoleWorker) {
		return nil, errors.New("a certificate request must contain a node id and a role (coordinator or worker)")
	}
	public, err := x509.ParsePKIXPublicKey(q.Key)
	if err != nil {
		return nil, fmt.Errorf("parse the public key of the certificate request: %w", err)
	}
	parent, signer, err := parseAuthority(a)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		SerialNumber: serialNumber(), Subject: pkix.Name{CommonName: q.ID, OrganizationalUnit: []string{string(q.Role)}},
		NotBefore: now.Add(-clockSkew), NotAfter: now.Add(CertificateLife),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, h := range slices.Compact(slices.Sorted(slices.Values(q.Hosts))) {
		if ip := net.ParseIP(h); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else if h != "" {
			template.DNSNames = append(template.DNSNames, h)
		}
	}
	cert, err := x509.CreateCertificate(rand.Reader, template, parent, public, signer)
	if err != nil {
		return nil, fmt.Errorf("sign certificate: %w", err)
	}
	return cert, nil
}

// Public returns the CAs in the form that is sent to nodes: it omits private keys and CAs that are no longer trusted.
// The input and the result are ordered newest first.
func Public(all []wire.Authority, now time.Time) []wire.Authority {
	var public []wire.Authority
	for _, a := range all {
		if a.Until == 0 || now.UnixMilli() < a.Until {
			a.Key = nil
			public = append(public, a)
		}
	}
	return public
}

func serialNumber() *big.Int {
	b := make([]byte, 16)
	_, _ = rand.Read(b) // never fails
	b[0] &= 0x7f        // keep the number positive
	return new(big.Int).SetBytes(b)
}

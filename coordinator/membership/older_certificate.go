package membership

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/client"
	"cohort/coordinator/membership/rejoin"
	"cohort/dataplane/support/sleep"
)

// A coordinator that bootstraps a cluster with TLS creates its own certificate authority (CA), so the coordinator and
// an older cluster do not trust each other. A join token of the older cluster solves this: the token identifies the CA
// to trust, and can be exchanged for a certificate. The coordinator uses that certificate to ask for readmission, and
// for all connections once it has rejoined. Until then, its provisional cluster keeps using its own certificates.

// olderInterval is the time between attempts to get a certificate from the older cluster. It is long because a
// coordinator blocks an address after rejecting many of its requests.
const olderInterval = 5 * time.Second

// obtainOlderCertificate gets a certificate from the join token's cluster if this node does not trust the CA that the
// token names. It returns once it has the certificate or this node's cluster is no longer provisional.
func (n *Node) obtainOlderCertificate(ctx context.Context) {
	for lastLogged := ""; n.older.Load() == nil && n.Consensus.Provisional(); {
		if err := n.requestOlderCertificate(ctx); err != nil && err.Error() != lastLogged && ctx.Err() == nil {
			lastLogged = err.Error()
			n.Log.Warn("this coordinator bootstrapped its own cluster and cannot get a certificate from the cluster that it should join", "error", err)
		}
		if !sleep.For(ctx, olderInterval) {
			return
		}
	}
}

func (n *Node) requestOlderCertificate(ctx context.Context) error {
	token, err := n.JoinToken()
	_, authority := access.ParseToken(token)
	if err != nil || authority == "" || n.Credentials.Trusts(authority) {
		return err
	}
	return n.useOlderCertificate(ctx, n.Contacts, token, authority)
}

// useOlderCertificate gets a certificate from the coordinators at addrs, unless a certificate from their CA is already
// stored, and makes olderClient use it.
func (n *Node) useOlderCertificate(ctx context.Context, addrs []string, token, authority string) error {
	dir := filepath.Join(n.DataDir, rejoin.NextDir)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	older, err := n.Credentials.OpenOther(dir)
	if err != nil {
		return err
	}
	if !older.Trusts(authority) || older.Expired(time.Now()) {
		api := client.New(addrs, client.Options{Token: token, Authority: authority})
		defer api.Close()
		if err := older.Renew(ctx, api.Certificate); err != nil {
			return err
		}
	}
	n.older.Store(transportOf(older))
	return nil
}

// olderClient returns a client for the coordinator at addr, which may belong to an older cluster.
func (n *Node) olderClient(addr string) *client.Client {
	transport := n.older.Load()
	if transport == nil || !n.Consensus.Provisional() {
		return n.ClientFor(addr)
	}
	return client.New([]string{addr}, client.Options{
		HTTP: &http.Client{Transport: transport}, Actor: "coordinator " + n.ID, Patience: time.Nanosecond,
	})
}

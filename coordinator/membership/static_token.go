package membership

import (
	"context"
	"errors"
	"net"
	"net/http"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/auth/pki"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// If a coordinator without join addresses loses its disk, it bootstraps a provisional cluster with a new certificate
// authority (CA). Neither Raft nor gossip can then reach it, so it cannot learn of its older cluster.
//
// The static coordinator token solves this, because it is valid in both clusters. A member of the older cluster uses
// the token to send a join request, from which the coordinator learns that member's address (see checkProvisional). The
// coordinator then uses the token to get a certificate from the older cluster, and asks to be readmitted (see
// findOlderCluster).

// Timings of the search for a coordinator with another CA.
const (
	bridgeInterval = 500 * time.Millisecond
	bridgeTimeout  = 3 * time.Second  // for each address
	claimDuration  = 10 * time.Second // how long a provisional cluster rejects new coordinators after a join request from an older cluster
)

// RejoinsByStaticToken reports whether this coordinator would find its cluster after losing its disk, even without
// join addresses.
func (n *Node) RejoinsByStaticToken() bool {
	return n.Credentials != nil && n.DataDir != "" && n.StaticToken != ""
}

// bridgeAuthorities uses the static token to reconnect a provisional cluster with its older cluster, until ctx ends.
// The comment at the top of this file describes the procedure.
func (n *Node) bridgeAuthorities(ctx context.Context) {
	for lastLogged := ""; sleep.For(ctx, bridgeInterval); {
		if err := n.bridgeOnce(ctx); err != nil && err.Error() != lastLogged && ctx.Err() == nil {
			lastLogged = err.Error()
			n.Log.Warn("a coordinator has the same static token but another certificate authority, and cannot be contacted", "error", err)
		}
	}
}

func (n *Node) bridgeOnce(ctx context.Context) error {
	var errs []error
	switch {
	case n.Credentials.AuthorityID() == "" || n.Consensus.Cluster() == "":
	case n.Consensus.Provisional():
		for _, addr := range n.contacts() {
			if n.older.Load() != nil {
				break
			}
			if authority := n.otherAuthorityAt(ctx, addr); authority != "" {
				errs = append(errs, n.useOlderCertificate(ctx, []string{addr}, n.StaticToken, authority))
			}
		}
	default:
		for id, peer := range n.peers.all() {
			if _, alive := n.FindGossip(wire.RoleCoordinator, id); alive || id == n.ID {
				continue
			}
			if authority := n.otherAuthorityAt(ctx, peer.HTTP); authority != "" {
				errs = append(errs, n.claim(ctx, peer.HTTP, authority))
			}
		}
	}
	return errors.Join(errs...)
}

// otherAuthorityAt returns the ID of the CA of the coordinator at an address, if that coordinator knows the static
// token and this node does not trust its CA. Otherwise it returns an empty string.
func (n *Node) otherAuthorityAt(ctx context.Context, addr string) string {
	ctx, cancel := context.WithTimeout(ctx, bridgeTimeout)
	defer cancel()
	authority, err := access.Discover(ctx, addr, n.StaticToken)
	if err != nil || n.Credentials.Trusts(authority) {
		return ""
	}
	return authority
}

// claim tells the coordinator at an address, which has another CA, that this node's cluster exists. The join request
// names this node's cluster, so it is always refused and changes no membership.
func (n *Node) claim(ctx context.Context, addr, authority string) error {
	ctx, cancel := context.WithTimeout(ctx, bridgeTimeout)
	defer cancel()
	guest, err := n.Credentials.OpenOther("")
	if err != nil {
		return err
	}
	joining := client.New([]string{addr}, client.Options{Token: n.StaticToken, Authority: authority, Patience: time.Nanosecond})
	defer joining.Close()
	if err = guest.Renew(ctx, joining.Certificate); err == nil {
		api := client.New([]string{addr}, client.Options{HTTP: &http.Client{Transport: transportOf(guest)}, Patience: time.Nanosecond})
		_, err = api.JoinCluster(ctx, n.joinRequest(n.Consensus.Cluster()))
	}
	if !isRefusal(err) {
		return nil // a provisional cluster responds "try again later"
	}
	return err
}

// isClaimed reports whether a member of an older cluster has recently tried to reach this coordinator.
func (n *Node) isClaimed() bool {
	at := n.claimed.Load()
	return n.Consensus.Claimed() || (at != nil && time.Since(*at) < claimDuration)
}

// transportOf returns an HTTP transport that connects to another cluster's coordinators with the credentials c.
func transportOf(c *pki.Credentials) *http.Transport {
	dial := c.Dialer((&net.Dialer{Timeout: time.Second}).DialContext, false, wire.RoleCoordinator)
	return &http.Transport{DialContext: dial, DisableKeepAlives: true}
}

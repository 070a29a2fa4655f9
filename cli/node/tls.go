package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/auth/pki"
	"cohort/coordinator/client"
	"cohort/coordinator/cluster/gossip"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/support/sleep"
)

// Modes of TLS.
const (
	TLSOn   = "on"
	TLSOff  = "off"
	TLSBoth = "both" // connections without TLS are taken, too, as long as a cluster goes over to it
)

// TLS says how a node protects its connections.
type TLS struct {
	Mode  string   // TLSOn, TLSOff, TLSBoth; empty: on where others can reach the node, or it has a token to join
	Names []string // more names and addresses by which people reach the API
	Cert  string   // file of a certificate for people who use one of its names; empty: the cluster's alone
	Key   string   // file of its private key

	PlainAPI bool // a coordinator's API also accepts connections without TLS, and requires tokens on them

	JoinToken string // for the first certificate of a node that joins a cluster
}

// Validate reports every fault.
func (t TLS) Validate() error {
	var faults []error
	if !slices.Contains([]string{"", TLSOn, TLSOff, TLSBoth}, t.Mode) {
		faults = append(faults, fmt.Errorf("tls.mode is %q; want on, off or both", t.Mode))
	}
	if (t.Cert == "") != (t.Key == "") {
		faults = append(faults, errors.New("tls.cert and tls.key must be set together"))
	}
	if t.Cert != "" && t.Key != "" {
		if _, err := tls.LoadX509KeyPair(t.Cert, t.Key); err != nil {
			faults = append(faults, fmt.Errorf("tls.cert: %w", err))
		}
	}
	return errors.Join(faults...)
}

// enabled reports whether a node with a data folder is told to speak TLS, or has or gets a certificate.
func (t TLS) enabled(dir string) bool {
	return t.Mode == TLSOn || t.Mode == TLSBoth || t.Mode == "" && (t.JoinToken != "" || pki.Exists(dir))
}

// protection is what a node wraps its connections in.
type protection struct {
	credentials *pki.Credentials // nil: connections are plain
	plain       bool             // those without TLS are taken, too
}

// openProtection opens the credentials of a node that speaks TLS.
func openProtection(t TLS, dir string, disk *atrest.Keyring, role wire.Role, id string, hosts []string, log *slog.Logger) (protection, error) {
	c, err := pki.Open(dir, disk.Keys(), role, id, hosts, log)
	return protection{c, t.Mode == TLSBoth}, err
}

// listener wraps a listener for nodes of the given roles.
func (p protection) listener(l net.Listener, peers ...wire.Role) net.Listener {
	if p.credentials == nil {
		return l
	}
	return pki.Listen(l, p.credentials.Server(peers...), p.plain)
}

// dialer wraps what connects to nodes of the given roles.
func (p protection) dialer(dial pki.DialFunc, peers ...wire.Role) pki.DialFunc {
	if p.credentials == nil {
		return dial
	}
	return p.credentials.Dialer(dial, p.plain, peers...)
}

// gossip adds the keys to a member of gossip.
func (p protection) gossip(c *gossip.Config) *gossip.Config {
	if p.credentials != nil {
		c.Keys, c.Plain = p.credentials.GossipKeys(), p.plain
	}
	return c
}

// obtainCertificate gets a joining node's first certificate, however long that takes: the coordinators
// may start later. A refusal is final.
//
// In mode both, a node with a static token tries only once and otherwise starts without a certificate. The cluster may
// have no certificate authority (CA) until this node's restart has finished. Once there is a CA, a coordinator signs
// its own certificate, and a worker gets one in keepCertificate.
func (p protection) obtainCertificate(ctx context.Context, t TLS, coordinators []string, log *slog.Logger) error {
	if p.credentials.AuthorityID() != "" {
		return nil
	}
	if t.JoinToken == "" {
		return errors.New("this node has no certificate yet: create a token with \"cohort operator join-token\" and set join_token in the configuration file")
	}
	if !access.IsStatic(t.JoinToken) && !access.IsIssued(t.JoinToken) {
		return fmt.Errorf("join_token is neither a token from \"cohort operator join-token\" nor a static token of at least %d characters", access.MinStaticTokenLength)
	}
	if p.plain && access.IsStatic(t.JoinToken) {
		if err := p.join(ctx, t.JoinToken, coordinators); err != nil {
			log.Info("starting without a certificate until the cluster can issue one", "reason", err)
		}
		return ctx.Err()
	}
	for logged := ""; ; {
		err := p.join(ctx, t.JoinToken, coordinators)
		reply, refused := errors.AsType[*wire.Error](err)
		if err == nil || ctx.Err() != nil || refused && reply.Code != wire.CodeNoLeader {
			return err
		}
		if err.Error() != logged {
			logged = err.Error()
			log.Info("no certificate yet", "reason", err)
		}
		sleep.For(ctx, time.Second)
	}
}

// join asks each coordinator once for a certificate, with a join token.
func (p protection) join(ctx context.Context, token string, coordinators []string) error {
	addrs := coordinators
	if access.IsStatic(token) { // it never expires, so it is never sent unencrypted
		addrs = nil
		for _, a := range nodeAddresses(coordinators) {
			addrs = append(addrs, "https://"+a)
		}
	}
	api := client.New(addrs, client.Options{Token: token, Patience: time.Nanosecond})
	defer api.Close()
	return p.credentials.Renew(ctx, api.Certificate)
}

// keepCertificate renews a worker's certificate until ctx ends. With a static token, it also gets the first
// certificate of a worker that started without one.
func (p protection) keepCertificate(ctx context.Context, api *client.Client, t TLS, coordinators []string, log *slog.Logger) {
	isStatic := access.IsStatic(t.JoinToken)
	for isStatic && p.credentials.AuthorityID() == "" && sleep.For(ctx, time.Second) {
		if p.join(ctx, t.JoinToken, coordinators) == nil { // obtainCertificate has logged why it may fail
			log.Info("the worker has received its certificate")
			api.Close() // its idle connections are plain
		}
	}
	for {
		ca, err := api.Authorities(ctx)
		if err == nil && len(ca.Authorities) > 0 && p.credentials.Due(ca.Authorities, time.Now()) {
			err = p.credentials.Renew(ctx, api.Certificate)
		}
		if err != nil && isStatic && p.isStranded(ctx, t.JoinToken, coordinators) {
			log.Warn("the coordinators have another certificate authority; joining again with the static token")
			err = p.join(ctx, t.JoinToken, coordinators)
		}
		if err != nil && ctx.Err() == nil {
			log.Warn("the certificate could not be renewed", "error", err)
		}
		if !sleep.For(ctx, pki.RenewalInterval) {
			return
		}
	}
}

// isStranded reports whether a majority of the coordinators prove a CA that this worker does not trust. That happens
// if the worker got its certificate from a provisional cluster, which was then set aside. Requiring a majority keeps
// a worker from leaving its cluster for a single coordinator that has lost its disk.
func (p protection) isStranded(ctx context.Context, token string, coordinators []string) bool {
	others := 0
	for _, addr := range nodeAddresses(coordinators) {
		if authority, err := access.Discover(ctx, addr, token); err == nil && authority != "" && !p.credentials.Trusts(authority) {
			others++
		}
	}
	return 2*others > len(coordinators)
}

// nodeClient returns the HTTP client with which a node calls coordinators; nil: the default.
func (p protection) nodeClient() *http.Client {
	if p.credentials == nil {
		return nil
	}
	dialer := &net.Dialer{Timeout: dialTimeout}
	return &http.Client{Transport: &http.Transport{
		DialContext: p.dialer(dialer.DialContext, wire.RoleCoordinator), MaxIdleConnsPerHost: 16, IdleConnTimeout: 30 * time.Second,
	}}
}

// nodeAddresses leaves out the scheme of addresses: a node's own client adds the protection.
func nodeAddresses(addrs []string) []string {
	var plain []string
	for _, a := range addrs {
		plain = append(plain, strings.TrimPrefix(strings.TrimPrefix(a, "https://"), "http://"))
	}
	return plain
}

// hostsOf returns the names and addresses at which people reach a node that listens at an address.
func hostsOf(addr, advertise string, more []string) []string {
	hosts := append([]string{"localhost", "127.0.0.1", "::1"}, more...)
	if name, err := os.Hostname(); err == nil {
		hosts = append(hosts, name)
	}
	if advertise != "" {
		hosts = append(hosts, advertise)
	}
	host, _, _ := net.SplitHostPort(addr) // checked before
	if ip := net.ParseIP(host); ip == nil || !ip.IsUnspecified() {
		return append(hosts, host)
	}
	all, _ := net.InterfaceAddrs() // none: people use the names above
	for _, a := range all {
		if at, ok := a.(*net.IPNet); ok {
			hosts = append(hosts, at.IP.String())
		}
	}
	return hosts
}

// ownCertificate returns a function with the certificate of a pair of files, which it reads again after
// they have changed; nil if there are none.
func ownCertificate(t TLS, log *slog.Logger) func() *tls.Certificate {
	if t.Cert == "" {
		return nil
	}
	var mu sync.Mutex
	var current *tls.Certificate
	var read time.Time // when the file that current is from was changed
	return func() *tls.Certificate {
		mu.Lock()
		defer mu.Unlock()
		info, err := os.Stat(t.Cert)
		if err != nil || info.ModTime().Equal(read) {
			return current
		}
		next, err := tls.LoadX509KeyPair(t.Cert, t.Key)
		if err != nil { // the key's file may be written a moment later
			log.Warn("the new certificate cannot be used yet", "file", t.Cert, "error", err)
			return current
		}
		current, read = &next, info.ModTime()
		return current
	}
}

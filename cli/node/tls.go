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

// TLS modes, the values of the tls.mode key.
const (
	TLSOn   = "on"
	TLSOff  = "off"
	TLSBoth = "both" // also accept connections without TLS, while a cluster migrates to TLS
)

// TLS configures a node's connection security.
type TLS struct {
	Mode  string   // TLSOn, TLSOff or TLSBoth; if empty, see enabled and Coordinator.usesTLS
	Names []string // additional host names and IP addresses at which clients reach the API
	Cert  string   // path of an optional certificate, presented to clients that request one of its names
	Key   string   // path of the private key for Cert

	PlainAPI bool // a coordinator's API also accepts connections without TLS, and requires tokens on them

	JoinToken string // used to obtain a joining node's first certificate, and to replace an expired certificate
}

// Validate returns all errors in the settings.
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

// enabled reports whether TLS is turned on. If Mode is empty, TLS is on if the node has a join token, or a certificate
// in dir.
func (t TLS) enabled(dir string) bool {
	return t.Mode == TLSOn || t.Mode == TLSBoth || (t.Mode == "" && (t.JoinToken != "" || pki.Exists(dir)))
}

// protection adds TLS to a node's connections.
type protection struct {
	credentials *pki.Credentials // nil if TLS is off
	plain       bool             // connections without TLS are also accepted
}

// openProtection opens the credentials of a node that uses TLS.
func openProtection(t TLS, dir string, disk *atrest.Keyring, role wire.Role, id string, hosts []string, log *slog.Logger) (protection, error) {
	c, err := pki.Open(dir, disk.Keys(), role, id, hosts, log)
	return protection{c, t.Mode == TLSBoth}, err
}

// listener wraps a listener with TLS that accepts nodes of the given roles.
func (p protection) listener(l net.Listener, peers ...wire.Role) net.Listener {
	if p.credentials == nil {
		return l
	}
	return pki.Listen(l, p.credentials.Server(peers...), p.plain)
}

// dialer wraps a dial function with TLS that expects nodes of the given roles.
func (p protection) dialer(dial pki.DialFunc, peers ...wire.Role) pki.DialFunc {
	if p.credentials == nil {
		return dial
	}
	return p.credentials.Dialer(dial, p.plain, peers...)
}

// gossip adds the encryption keys to a gossip configuration.
func (p protection) gossip(c *gossip.Config) *gossip.Config {
	if p.credentials != nil {
		c.Keys = p.credentials.GossipKeys()
		c.Plain = p.plain
	}
	return c
}

// needsNoCertificate reports whether a node may start without asking for a certificate, as during a migration to TLS.
func (p protection) needsNoCertificate(t TLS) bool {
	return p.plain && t.JoinToken == "" && !p.credentials.Expired(time.Now())
}

// afterFailure runs after each request for a certificate that will be repeated. An error ends the requests. It may be nil.
type afterFailure func(ctx context.Context) error

// obtainCertificate gets a certificate with the join token, unless the node has a certificate that has not expired.
func (p protection) obtainCertificate(ctx context.Context, t TLS, coordinators []string, log *slog.Logger, after afterFailure) error {
	problem := "this node has no certificate yet"
	if former := p.credentials.FormerID(); former != "" {
		problem = "the id of this worker has changed, but its certificate is valid only for the id " + former
	} else if p.credentials.Expired(time.Now()) {
		problem = "the certificate of this node expired on " + p.credentials.Expiry().Format(time.DateOnly)
	} else if p.credentials.AuthorityID() != "" {
		return nil
	}
	const advice = `create a token with "cohort operator join-token" and set join_token in the configuration file`
	if t.JoinToken == "" {
		return fmt.Errorf("%s: %s", problem, advice)
	}
	err := p.keepJoining(ctx, t, coordinators, log, after)
	if reply, ok := errors.AsType[*wire.Error](err); ok && reply.Code == wire.CodeUnauthenticated {
		return fmt.Errorf("%s, and %w: %s", problem, err, advice)
	}
	return err
}

// keepJoining requests a certificate with the join token. It retries indefinitely, because the coordinators may
// start later. It does not retry if they reject the request.
//
// With tls.mode set to "both", a node with a static token tries only once, and starts without a certificate if that
// fails. Waiting could block a migration to TLS, because the cluster may create its certificate authority (CA) only
// after this node has restarted. Once there is a CA, a coordinator signs its own certificate, and a worker gets one in
// keepCertificateRenewed.
func (p protection) keepJoining(ctx context.Context, t TLS, coordinators []string, log *slog.Logger, after afterFailure) error {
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
		if err == nil || ctx.Err() != nil || (refused && reply.Code != wire.CodeNoLeader) {
			return err
		}
		if err.Error() != logged {
			logged = err.Error()
			log.Info("no certificate yet", "reason", err)
		}
		if after != nil {
			err = after(ctx)
			if err != nil {
				return err
			}
		}
		sleep.For(ctx, time.Second)
	}
}

// join requests a certificate with a join token. It tries each coordinator at most once.
func (p protection) join(ctx context.Context, token string, coordinators []string) error {
	addrs := coordinators
	if access.IsStatic(token) { // a static token never expires, so it must never be sent unencrypted
		addrs = nil
		for _, a := range nodeAddresses(coordinators) {
			addrs = append(addrs, "https://"+a)
		}
	}
	api := client.New(addrs, client.Options{Token: token, Patience: time.Nanosecond})
	defer api.Close()
	return p.credentials.Renew(ctx, api.Certificate)
}

// keepCertificateRenewed renews a worker's certificate until ctx ends. With a static token, it also gets the first
// certificate of a worker that started without one, and replaces an expired certificate.
func (p protection) keepCertificateRenewed(ctx context.Context, api *client.Client, t TLS, known *knownCoordinators, log *slog.Logger) {
	isStatic := access.IsStatic(t.JoinToken)
	for isStatic && p.credentials.AuthorityID() == "" && sleep.For(ctx, time.Second) {
		if p.join(ctx, t.JoinToken, known.all()) == nil { // errors are not logged, because obtainCertificate has already logged the cause
			log.Info("the worker has received its certificate")
			api.Close() // drop the idle connections, which do not use TLS
		}
	}
	for {
		ca, err := api.Authorities(ctx)
		if err == nil && len(ca.Authorities) > 0 && p.credentials.Due(ca.Authorities, time.Now()) {
			err = p.credentials.Renew(ctx, api.Certificate)
		}
		if isStatic && p.credentials.Expired(time.Now()) {
			err = p.join(ctx, t.JoinToken, known.all())
		}
		if err != nil && isStatic && p.hasOutdatedCA(ctx, t.JoinToken, known.seeds) {
			log.Warn("the coordinators have another certificate authority; joining again with the static token")
			err = p.join(ctx, t.JoinToken, known.seeds)
		}
		if err != nil && ctx.Err() == nil {
			log.Warn("the certificate could not be renewed", "error", err)
		}
		if !sleep.For(ctx, pki.RenewalInterval) {
			return
		}
	}
}

// hasOutdatedCA reports whether a majority of the coordinators use a CA that this worker does not trust. That happens if
// the worker got its certificate from a coordinator that had briefly bootstrapped a separate cluster. A majority is
// required, so that a single coordinator that has lost its disk cannot make the worker leave its cluster.
func (p protection) hasOutdatedCA(ctx context.Context, token string, coordinators []string) bool {
	others := 0
	for _, addr := range nodeAddresses(coordinators) {
		if authority, err := access.Discover(ctx, addr, token); err == nil && authority != "" && !p.credentials.Trusts(authority) {
			others++
		}
	}
	return 2*others > len(coordinators)
}

// nodeClient returns the HTTP client with which a node calls coordinators. Without TLS it returns nil, which selects
// the default client.
func (p protection) nodeClient() *http.Client {
	if p.credentials == nil {
		return nil
	}
	dialer := &net.Dialer{Timeout: dialTimeout}
	return &http.Client{Transport: &http.Transport{
		DialContext: p.dialer(dialer.DialContext, wire.RoleCoordinator), MaxIdleConnsPerHost: 16, IdleConnTimeout: 30 * time.Second,
	}}
}

// nodeAddresses strips the scheme from addresses, because a node's dialer adds TLS itself.
func nodeAddresses(addrs []string) []string {
	var plain []string
	for _, a := range addrs {
		plain = append(plain, strings.TrimPrefix(strings.TrimPrefix(a, "https://"), "http://"))
	}
	return plain
}

// hostsOf returns the host names and IP addresses for the certificate of a node that listens on addr.
func hostsOf(addr, advertise string, more []string) []string {
	hosts := append([]string{"localhost", "127.0.0.1", "::1"}, more...)
	if name, err := os.Hostname(); err == nil {
		hosts = append(hosts, name)
	}
	if advertise != "" {
		hosts = append(hosts, advertise)
	}
	host, _, _ := net.SplitHostPort(addr) // addr was already validated
	if ip := net.ParseIP(host); ip == nil || !ip.IsUnspecified() {
		return append(hosts, host)
	}
	all, _ := net.InterfaceAddrs() // on error, the names above still work
	for _, a := range all {
		if at, ok := a.(*net.IPNet); ok {
			hosts = append(hosts, at.IP.String())
		}
	}
	return hosts
}

// ownCertificate returns a function that provides the certificate in tls.cert and tls.key, and reloads it when the
// certificate file changes. It returns nil if tls.cert is not set.
func ownCertificate(t TLS, log *slog.Logger) func() *tls.Certificate {
	if t.Cert == "" {
		return nil
	}
	var mu sync.Mutex
	var current *tls.Certificate
	var read time.Time // modification time of the file when current was loaded
	return func() *tls.Certificate {
		mu.Lock()
		defer mu.Unlock()
		info, err := os.Stat(t.Cert)
		if err != nil || info.ModTime().Equal(read) {
			return current
		}
		next, err := tls.LoadX509KeyPair(t.Cert, t.Key)
		if err != nil { // the key file may not have been updated yet
			log.Warn("the new certificate cannot be used yet", "file", t.Cert, "error", err)
			return current
		}
		current = &next
		read = info.ModTime()
		return current
	}
}

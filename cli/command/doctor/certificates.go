package doctor

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"sync"
	"time"

	"cohort/cli/session"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/ops/doctor"
	"cohort/coordinator/wire"
)

// checkCertificates checks the expiry of the certificates that are served at the given addresses. It returns no
// findings for a cluster without TLS. The addresses are checked concurrently, so that a hung one uses up only its own time.
func checkCertificates(ctx context.Context, token, addrs string) []finding {
	all, err := session.SplitAddresses(addrs)
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, doctor.RequestTimeout)
	defer cancel()
	results := make([]servedCertificate, len(all))
	var calls sync.WaitGroup
	for k, addr := range all {
		calls.Go(func() { results[k] = fetchCertificate(ctx, session.HostAndPort(addr), token) })
	}
	calls.Wait()

	var faults []string
	var first time.Time
	hasAuthority := false
	for k, r := range results {
		hasAuthority = hasAuthority || r.authority != ""
		switch {
		case r.err != nil:
			faults = append(faults, fmt.Sprintf("%s: %v", all[k], r.err))
			continue
		case r.authority == "":
			continue
		case time.Until(r.end) < wire.CertificateNotice:
			faults = append(faults, fmt.Sprintf("the certificate of %s expires on %s", all[k], r.end.Format(time.DateOnly)))
		}
		if first.IsZero() || r.end.Before(first) {
			first = r.end
		}
	}
	if !hasAuthority {
		return nil
	}
	return []finding{finding(doctor.Summarize("certificates", "valid until "+first.Format(time.DateOnly), faults))}
}

// servedCertificate is the result of fetchCertificate.
type servedCertificate struct {
	authority string // ID of the cluster's CA; empty if it is unknown
	end       time.Time
	err       error
}

// fetchCertificate reads the certificate at an address, if the token names a CA or the server proves its CA.
func fetchCertificate(ctx context.Context, addr, token string) (c servedCertificate) {
	_, c.authority = access.ParseToken(token)
	if access.IsStatic(token) {
		c.authority, c.err = access.Discover(ctx, addr, token)
	}
	if c.authority != "" && c.err == nil {
		c.end, c.err = certificateEnd(ctx, addr, c.authority)
	}
	return c
}

func certificateEnd(ctx context.Context, addr, authority string) (time.Time, error) {
	conn, err := access.Dial(ctx, new(net.Dialer), "tcp", addr, authority)
	if err != nil {
		return time.Time{}, err
	}
	defer conn.Close() //nolint:errcheck // nothing was sent
	c, ok := conn.(*tls.Conn)
	if !ok {
		return time.Time{}, fmt.Errorf("%T is not a TLS connection", conn)
	}
	return c.ConnectionState().PeerCertificates[0].NotAfter, nil
}

package routes

import (
	"crypto/x509"
	"fmt"
	"mime"
	"net"
	"net/http"
	"net/netip"
	"path"
	"slices"
	"strings"

	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

// The checks in this file keep other sites' web pages from using a cluster that needs no token. They are its only protection,
// because anyone who can reach such a coordinator has full access.

// checkHost rejects a request whose host name a web page could have pointed at a loopback listener (DNS rebinding). The page's URL
// must have the listener's port, so a name without a port is accepted: it comes from a proxy on port 80 or 443.
func (a *api) checkHost(r *http.Request) error {
	if a.LoopbackNames == nil || !a.isOpen(r) {
		return nil
	}
	host, _, noPort := net.SplitHostPort(r.Host)
	if noPort != nil || isLocalHost(host, a.LoopbackNames) {
		return nil //nolint:nilerr // a name without a port is accepted
	}
	return &wire.Error{Code: wire.CodeDenied, Message: fmt.Sprintf("the host name %q is not allowed, because this coordinator needs no "+
		"token and the name may belong to another site: use localhost, or add the name to tls.names in its configuration file", host)}
}

// isLocalHost reports whether host is one of names, or cannot be the name of a public site.
func isLocalHost(host string, names []string) bool {
	if _, err := netip.ParseAddr(host); err == nil {
		return true
	}
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	if slices.Contains([]string{"", ".localhost", ".local", ".internal"}, path.Ext(host)) {
		return true
	}
	return (&x509.Certificate{DNSNames: names}).VerifyHostname(host) == nil // tls.names may have wildcards
}

// sameOrigin distinguishes requests of the coordinator's web UI from those of other sites.
var sameOrigin = http.NewCrossOriginProtection() //nolint:gochecknoglobals // never modified

// checkOrigin rejects cross-site writes from browsers (CSRF). Clients other than browsers are unaffected. Requests with a token are
// exempt, because other sites have no token.
//
// Routes for the app role also accept the origins in cors.origins, and JSON or CSV from any origin, because an application's backend
// may proxy browser requests with their Origin header. A browser sends those types to another site only after a CORS preflight.
func (a *api) checkOrigin(rt *route.Route, r *http.Request) error {
	if r.Header.Get("Authorization") != "" || sameOrigin.Check(r) == nil {
		return nil
	}
	const refusal = "cross-site browser requests are not allowed: "
	if rt.Callers&route.App == 0 {
		return &wire.Error{Code: wire.CodeDenied, Message: refusal + "use the coordinator's own web UI"}
	}
	if isJSONOrCSV(r) || slices.Contains(a.Origins, r.Header.Get("Origin")) {
		return nil
	}
	return &wire.Error{
		Code:    wire.CodeDenied,
		Message: refusal + "add the page's origin to cors.origins, or make your backend send Content-Type: application/json",
	}
}

func isJSONOrCSV(r *http.Request) bool {
	kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return err == nil && (kind == "application/json" || kind == "text/csv")
}

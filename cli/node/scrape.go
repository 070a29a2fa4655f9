package node

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/auth/pki"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// scrapeGuard restricts a worker's metrics to callers who may read the cluster's metrics: nodes with a certificate, and
// holders of an admin, operator, researcher or viewer token.
type scrapeGuard struct {
	coordinators *knownCoordinators
	credentials  *pki.Credentials

	mu    sync.Mutex
	known map[string]time.Time // token hash → expiry of the cached authorization
}

// tokenCacheTTL is how long a token stays cached after the coordinators have accepted it.
const tokenCacheTTL = time.Minute

func (g *scrapeGuard) wrap(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		token, _ := access.BearerToken(r.Header)
		if r.TLS != nil && len(r.TLS.PeerCertificates) == 0 && !g.allows(r.Context(), token) {
			w.Header().Set("WWW-Authenticate", "Bearer")
			http.Error(w, "metrics require a token with the role admin, operator, researcher or viewer", http.StatusUnauthorized)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func (g *scrapeGuard) allows(ctx context.Context, token string) bool {
	secret, _ := access.ParseToken(token)
	if secret == "" {
		return false
	}
	hash := access.HashSecret(secret)
	g.mu.Lock()
	until := g.known[hash]
	g.mu.Unlock()
	if time.Now().Before(until) {
		return true
	}
	readers := []wire.Access{wire.AccessAdmin, wire.AccessOperator, wire.AccessResearcher, wire.AccessViewer}
	if !slices.Contains(readers, g.roleOf(ctx, token)) {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.known = map[string]time.Time{hash: time.Now().Add(tokenCacheTTL)} // replace the whole cache, because there is usually only one scraper
	return true
}

// roleOf asks the coordinators for the role of a token. It returns "" if they reject the token or do not respond.
func (g *scrapeGuard) roleOf(ctx context.Context, token string) wire.Access {
	// Do not present the worker's certificate, so that the coordinators identify the caller by the token alone.
	api := client.New(nodeAddresses(g.coordinators.all()), client.Options{Token: token, Authority: g.credentials.AuthorityID()})
	defer api.Close()
	who, err := api.WhoAmI(ctx)
	if err != nil {
		return ""
	}
	return who.Role
}

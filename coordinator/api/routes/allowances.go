package routes

import (
	"sync"
	"time"

	"golang.org/x/time/rate"

	"cohort/coordinator/auth/access"
)

const (
	allowanceBurst          = 50              // number of requests in a full allowance
	allowanceRefillInterval = time.Second / 5 // time after which an allowance regains one request
	maxAllowances           = 10_000          // when this number is reached, all allowances are discarded
)

// allowanceKind is the kind of request that an allowance counts.
type allowanceKind int

const (
	loginAllowance     allowanceKind = iota // login requests, which reach the login provider
	rejectionAllowance                      // rejected requests with one particular token, or without a token
	guessAllowance                          // distinct rejected tokens
)

type allowanceKey struct {
	kind      allowanceKind
	address   string
	tokenHash string // only for rejectionAllowance
}

// allowances limits the rate of unauthenticated requests from each address. Many callers can share an address, behind
// NAT or a proxy. Logins and each rejected token therefore have separate allowances. An application with a stale token
// then blocks neither logins nor the status 401 that tells other users to log in.
type allowances struct {
	mu       sync.Mutex // guards the fields below
	limiters map[allowanceKey]*rate.Limiter
}

// allowLogin counts a login request, and reports whether the request is within the allowance.
func (a *allowances) allowLogin(address string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.spend(allowanceKey{kind: loginAllowance, address: address})
}

// allowRejection counts a rejected request, and reports whether the request is within the allowances. The token is
// empty if the request had none. A token counts as a guess only the first time.
func (a *allowances) allowRejection(address, token string) bool {
	key := allowanceKey{kind: rejectionAllowance, address: address, tokenHash: access.HashSecret(token)}
	a.mu.Lock()
	defer a.mu.Unlock()
	isGuess := token != "" && a.limiters[key] == nil
	if isGuess && !a.spend(allowanceKey{kind: guessAllowance, address: address}) {
		return false
	}
	return a.spend(key)
}

// spend takes one request from an allowance, and reports whether the allowance had any left. The caller holds a.mu.
func (a *allowances) spend(key allowanceKey) bool {
	if len(a.limiters) >= maxAllowances || a.limiters == nil {
		a.limiters = map[allowanceKey]*rate.Limiter{}
	}
	if a.limiters[key] == nil {
		a.limiters[key] = rate.NewLimiter(rate.Every(allowanceRefillInterval), allowanceBurst)
	}
	return a.limiters[key].Allow()
}

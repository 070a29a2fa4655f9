package routes

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strconv"
	"testing"
	"testing/synctest"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/wire"
)

const (
	proxyAddress = "10.0.0.9"
	loginPattern = "POST /v1/login"
	jobsPattern  = "GET /v1/jobs"
)

// throughProxy makes a request look as if the proxy had forwarded it for a caller. The token may be empty.
func throughProxy(caller, token string) func(*http.Request) {
	return func(r *http.Request) {
		r.RemoteAddr = proxyAddress + ":1"
		r.Header.Set("X-Forwarded-For", caller)
		if token != "" {
			withToken(token)(r)
		}
	}
}

func newProxiedAPI(t *testing.T) *api {
	t.Helper()
	a := newGuardedAPI(t)
	a.TrustedProxies = access.Proxies{netip.MustParsePrefix(proxyAddress + "/32")}
	return a
}

func expectStatus(t *testing.T, a *api, what, pattern string, from func(*http.Request), want int) {
	t.Helper()
	if got, reply := call(t, a, pattern, from); got != want {
		t.Errorf("%s: got status %d (%s), want %d", what, got, reply.Message, want)
	}
}

// useUpAllowance repeats a request until the allowance is empty. Time must be simulated, so that nothing is refilled.
func useUpAllowance(t *testing.T, a *api, pattern string, from func(*http.Request), want int) {
	t.Helper()
	for range allowanceBurst {
		expectStatus(t, a, "within the allowance", pattern, from, want)
	}
	expectStatus(t, a, "beyond the allowance", pattern, from, http.StatusTooManyRequests)
}

func TestAllowances_StaleTokenBlocksNobodyAtTheSameAddress(t *testing.T) {
	for _, pattern := range []string{jobsPattern, loginPattern} {
		synctest.Test(t, func(t *testing.T) {
			a := newGuardedAPI(t)
			useUpAllowance(t, a, pattern, throughProxy("192.0.2.1", "revoked"), http.StatusUnauthorized)
			expectStatus(t, a, "login", loginPattern, throughProxy("192.0.2.2", ""), http.StatusTeapot)
			expectStatus(t, a, "no token", jobsPattern, throughProxy("192.0.2.2", ""), http.StatusUnauthorized)
			expectStatus(t, a, "another stale token", jobsPattern, throughProxy("192.0.2.2", "expired"), http.StatusUnauthorized)
		})
	}
}

func TestAllowances_LimitGuessesButNotLoginsOrOtherCallers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newProxiedAPI(t)
		guesses := 0
		guess := func(r *http.Request) {
			guesses++
			throughProxy("192.0.2.1", strconv.Itoa(guesses))(r)
		}
		useUpAllowance(t, a, jobsPattern, guess, http.StatusUnauthorized)
		expectStatus(t, a, "login", loginPattern, throughProxy("192.0.2.1", ""), http.StatusTeapot)
		expectStatus(t, a, "another caller", jobsPattern, throughProxy("192.0.2.2", "expired"), http.StatusUnauthorized)
	})
}

func TestAllowances_SeparateLoginsOnlyBehindTrustedProxy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for a, want := range map[*api]int{newProxiedAPI(t): http.StatusTeapot, newGuardedAPI(t): http.StatusTooManyRequests} {
			useUpAllowance(t, a, loginPattern, throughProxy("192.0.2.1", ""), http.StatusTeapot)
			expectStatus(t, a, "another caller", loginPattern, throughProxy("192.0.2.2", ""), want)
		}
	})
}

// The leader counts a forwarded login against the caller's allowance, not against the follower's.
func TestAllowances_UseCallersAddressOnTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		follower := newProxiedAPI(t)
		leader := newGuardedAPI(t)
		throughFollower := func(caller string) func(*http.Request) {
			received := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/login", nil)
			received.TLS = &tls.ConnectionState{}
			throughProxy(caller, "")(received)
			received, err := follower.admit(new(follower.routes[loginPattern]), received)
			if err != nil {
				t.Fatal(err)
			}
			return func(r *http.Request) {
				r.RemoteAddr = "10.0.0.2:1"
				withCertificate(wire.RoleCoordinator, "c2")(r)
				if err := forwardIdentity(received, r.Header); err != nil {
					t.Fatal(err)
				}
			}
		}
		useUpAllowance(t, leader, loginPattern, throughFollower("192.0.2.1"), http.StatusTeapot)
		expectStatus(t, leader, "another caller", loginPattern, throughFollower("192.0.2.2"), http.StatusTeapot)
	})
}

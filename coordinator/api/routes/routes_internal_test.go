package routes

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/blobs"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service/admission"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

// AllRoutes has the routes of a real coordinator, including those of its services. TestMain sets it.
var AllRoutes []route.Route

// testCallers maps each kind of caller to a function that authenticates a request as that kind.
var testCallers = map[route.Callers]func(*http.Request){
	route.Admin:       withToken("admin"),
	route.Operator:    withToken("operator"),
	route.Researcher:  withToken("researcher"),
	route.Viewer:      withToken("viewer"),
	route.Teacher:     withToken("teacher"),
	route.App:         withToken("app"),
	route.Joining:     withToken("joining"),
	route.Worker:      withCertificate(wire.RoleWorker, "w1"),
	route.Coordinator: withCertificate(wire.RoleCoordinator, "c2"),
	route.Anonymous:   func(*http.Request) {},
}

func withToken(secret string) func(*http.Request) {
	return func(r *http.Request) {
		r.Header.Set("Authorization", "bearer "+access.FormatToken(secret, "authority")) // lower case, unlike the real client's "Bearer"
	}
}

// withCertificate makes a request look as if it came from a node with a verified certificate.
func withCertificate(role wire.Role, id string) func(*http.Request) {
	return func(r *http.Request) {
		r.TLS.PeerCertificates = []*x509.Certificate{{Subject: pkix.Name{CommonName: id, OrganizationalUnit: []string{string(role)}}}}
	}
}

// newGuardedAPI returns an API whose state has a token for each role. Every route's handler is replaced by a stub that
// responds with 418.
func newGuardedAPI(t *testing.T) *api {
	t.Helper()
	s := state.New()
	put := func(index uint64, n wire.Number, body any) {
		env, err := state.Envelope(n, body, "test", "")
		if err != nil {
			t.Fatal(err)
		}
		if out := s.Apply(index, env); out.Code != wire.OK {
			t.Fatalf("%T: %s", body, out.Error)
		}
	}
	tokens := []wire.Token{
		{Name: "joining", Role: wire.AccessNode, Node: wire.RoleWorker},
		{Name: "expired", Role: wire.AccessAdmin, Expires: time.Now().Add(-time.Minute).UnixMilli()},
		{Name: "revoked", Role: wire.AccessAdmin},
	}
	tokens = append(tokens, wire.Token{Name: "both", Role: wire.AccessViewer, Also: "teacher"})
	for _, role := range wire.Roles()[:6] {
		tokens = append(tokens, wire.Token{Name: string(role), Role: role})
	}
	put(1, wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	for k, token := range tokens {
		token.Hash = access.HashSecret(token.Name)
		token.ID = access.TokenID(token.Hash)
		put(uint64(2*k+2), wire.CmdPutToken, wire.PutToken{Token: token})
		if token.Name == "revoked" {
			put(uint64(2*k+3), wire.CmdDeleteToken, wire.DeleteToken{ID: token.ID})
		}
	}
	a := &api{Deps: Deps{State: s, Consensus: leading{}, Logger: slog.New(slog.DiscardHandler), AdminToken: "of the files"}.withDefaults(), mux: http.NewServeMux()}
	a.Admission, a.routes = admission.New(), map[string]route.Route{}
	for _, rt := range AllRoutes {
		rt.Leader, rt.WriteError = false, nil
		rt.Serve = func(w http.ResponseWriter, _ *http.Request) error {
			w.WriteHeader(http.StatusTeapot)
			return nil
		}
		a.register(rt)
	}
	return a
}

// call sends the API a request that matches a route pattern and appears to use TLS. The function from adds the caller's
// credentials to the request.
func call(t *testing.T, a *api, pattern string, from func(*http.Request)) (status int, reply wire.Error) {
	t.Helper()
	method, path, ok := strings.Cut(pattern, " ")
	if !ok {
		method, path = http.MethodPost, pattern
	}
	path = strings.NewReplacer("{node}", "w1", "{", "", "}", "").Replace(path)
	r := httptest.NewRequestWithContext(t.Context(), method, path, nil)
	r.TLS = &tls.ConnectionState{}
	r.RemoteAddr = net.JoinHostPort(rand.Text(), "1") // a unique address keeps the request from being rate-limited after many rejections
	from(r)
	w := httptest.NewRecorder()
	a.mux.ServeHTTP(w, r)
	_ = json.Unmarshal(w.Body.Bytes(), &reply) // HEAD has no body
	return w.Code, reply
}

// Every kind of caller is tested on every route.
func TestAuthorization_ChecksEveryRoleOnEveryRoute(t *testing.T) {
	a := newGuardedAPI(t)
	for pattern, r := range a.routes {
		for kind, from := range testCallers {
			status, reply := call(t, a, pattern, from)
			want := http.StatusTeapot
			if r.Callers&kind == 0 {
				want = http.StatusForbidden
				if kind == route.Anonymous {
					want = http.StatusUnauthorized
				}
			}
			if status != want {
				t.Errorf("%s, caller %b: %d %s, want %d", pattern, kind, status, reply.Message, want)
			}
		}
	}
}

// A user in several groups has the permissions of each role. TestRoutes_AdmitTheListedCallers checks the single roles.
func TestRoles_HaveExpectedPermissions(t *testing.T) {
	a := newGuardedAPI(t)
	for line, want := range map[string]bool{
		"both GET /v1/jobs":               true,
		"both GET /v1/students/{student}": true,
		"both POST /v1/jobs":              false,
	} {
		who, pattern, _ := strings.Cut(line, " ")
		if status, _ := call(t, a, pattern, withToken(who)); (status == http.StatusTeapot) != want {
			t.Errorf("%s: %d", line, status)
		}
	}
}

func TestAuth_RejectsExpiredRevokedAndUnknownTokens(t *testing.T) {
	a := newGuardedAPI(t)
	for secret, want := range map[string]string{
		"expired": "expired on", "revoked": "was revoked", "foreign": "does not belong to this cluster", "": "does not belong to this cluster",
	} {
		status, reply := call(t, a, "GET /v1/jobs", withToken(secret))
		if status != http.StatusUnauthorized || !strings.Contains(reply.Message, want) {
			t.Errorf("%q: %d %s", secret, status, reply.Message)
		}
	}
	if status, _ := call(t, a, "POST /v1/tokens", func(r *http.Request) { r.Header.Set("Authorization", "Bearer of the files") }); status != http.StatusTeapot {
		t.Errorf("the admin token of the coordinators' files: %d", status)
	}
}

// A worker cannot act for another worker.
func TestAuth_PreventsWorkerFromImpersonatingAnother(t *testing.T) {
	a := newGuardedAPI(t)
	for pattern, r := range a.routes {
		if !r.Has(route.Own) {
			continue
		}
		if status, reply := call(t, a, pattern, withCertificate(wire.RoleWorker, "w2")); status != http.StatusForbidden {
			t.Errorf("%s as w2: %d %s", pattern, status, reply.Message)
		}
	}
}

// Only a coordinator may forward another caller's identity.
func TestAuth_AcceptsForwardedIdentityOnlyFromCoordinators(t *testing.T) {
	a := newGuardedAPI(t)
	text, err := json.Marshal(access.Identity{Name: "ann", Role: wire.AccessAdmin, Proven: true})
	if err != nil {
		t.Fatal(err)
	}
	speak := func(as func(*http.Request)) func(*http.Request) {
		return func(r *http.Request) {
			as(r)
			r.Header.Set(headerCallerIdentity, string(text))
		}
	}
	for name, c := range map[string]struct {
		as   func(*http.Request)
		want int
	}{
		"a coordinator": {withCertificate(wire.RoleCoordinator, "c2"), http.StatusTeapot},
		"a worker":      {withCertificate(wire.RoleWorker, "w1"), http.StatusForbidden},
		"a viewer":      {withToken("viewer"), http.StatusForbidden},
		"a stranger":    {func(*http.Request) {}, http.StatusUnauthorized},
	} {
		if status, reply := call(t, a, "POST /v1/tokens", speak(c.as)); status != c.want {
			t.Errorf("%s: %d %s, want %d", name, status, reply.Message, c.want)
		}
	}
}

// Without TLS, every caller may use every route, but overriding gates still requires a token.
func TestAuth_IsNotRequiredWithoutTLS(t *testing.T) {
	a := newGuardedAPI(t)
	for pattern := range a.routes {
		status, reply := call(t, a, pattern, func(r *http.Request) { r.TLS = nil })
		if status != http.StatusTeapot {
			t.Errorf("%s: %d %s", pattern, status, reply.Message)
		}
	}
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/jobs", nil)
	r.Header.Set(headerCallerIdentity, `{"role":"admin","proven":true}`)
	r, err := a.admit(new(a.routes["POST /v1/jobs"]), r)
	if err != nil {
		t.Fatal(err)
	}
	if is, err := a.isAdmin(r); is || err != nil {
		t.Errorf("a header makes an admin: %v", err)
	}
}

// A caller with too many requests in progress is rejected until one of them finishes. Other callers are still served.
func TestConcurrencyLimit_AppliesPerCaller(t *testing.T) {
	a := newGuardedAPI(t)
	viewer := testCallers[callersOf[wire.AccessViewer]]
	status, _ := call(t, a, "GET /v1/jobs", viewer)
	if len(a.inFlight.count) > 0 || status != http.StatusTeapot {
		t.Fatalf("%d, under way after the answer: %v", status, a.inFlight.count)
	}
	id := access.Identity{Name: "viewer", Role: wire.AccessViewer, Proven: true}
	var last func()
	for range maxConcurrentRequests {
		done, err := a.inFlight.begin(id)
		if err != nil {
			t.Fatal(err)
		}
		last = done
	}
	if status, reply := call(t, a, "GET /v1/jobs", viewer); status != http.StatusTooManyRequests || reply.Code != wire.CodeTooMany {
		t.Errorf("one too many: %d %s", status, reply.Message)
	}
	if status, _ := call(t, a, "GET /v1/jobs", testCallers[callersOf[wire.AccessOperator]]); status != http.StatusTeapot {
		t.Errorf("somebody else: %d", status)
	}
	last()
	if status, _ := call(t, a, "GET /v1/jobs", viewer); status != http.StatusTeapot {
		t.Errorf("after an answer: %d", status)
	}
}

// leading is a node that is the leader.
type leading struct{ Consensus }

func (leading) VerifyLeader(context.Context) error { return nil }
func (leading) Serving() (context.Context, bool)   { return context.Background(), true }
func (leading) Stall() error                       { return nil }
func (leading) Committing() context.Context        { return context.Background() }
func (leading) Voters() ([]string, error)          { return []string{"c1"}, nil }
func (leading) CaughtUp() bool                     { return true }

// following is a node that is a follower.
type following struct{ Consensus }

func (following) Serving() (context.Context, bool) { return nil, false }
func (following) Stall() error                     { return nil }
func (following) Voters() ([]string, error)        { return []string{"c1", "c2"}, nil }
func (following) CaughtUp() bool                   { return true }

// starting is a node that has just started.
type starting struct{ following }

func (starting) CaughtUp() bool { return false }

// A coordinator that has just started may not know a token yet, so it returns 503 and clients try another coordinator.
func TestAuth_Returns503ForUnknownTokenDuringStartup(t *testing.T) {
	a := newGuardedAPI(t)
	a.Consensus = starting{}
	status, reply := call(t, a, "GET /v1/jobs", withToken("new"))
	if status != http.StatusServiceUnavailable || reply.Code != wire.CodeNoLeader || len(a.allowances.limiters) > 0 {
		t.Errorf("%d %s, refused: %v", status, reply.Message, a.allowances.limiters)
	}
}

// A follower learns of a token slightly later than the leader.
func TestAuth_FollowerWaitsForNewTokenToReplicate(t *testing.T) {
	a := newGuardedAPI(t)
	a.Consensus = following{}
	go func() {
		hash := access.HashSecret("new")
		env, err := state.Envelope(wire.CmdPutToken, wire.PutToken{Token: wire.Token{ID: access.TokenID(hash), Name: "new", Role: wire.AccessViewer, Hash: hash}}, "test", "")
		if out := a.State.Apply(100, env); err != nil || out.Code != wire.OK {
			t.Errorf("%v %v", out, err)
		}
	}()
	if status, reply := call(t, a, "GET /v1/jobs", withToken("new")); status != http.StatusTeapot {
		t.Errorf("%d %s", status, reply.Message)
	}
	if status, _ := call(t, a, "GET /v1/jobs", withToken("foreign")); status != http.StatusUnauthorized {
		t.Errorf("a wrong token: %d", status)
	}
}

type noCopies struct{ blobs.Own }

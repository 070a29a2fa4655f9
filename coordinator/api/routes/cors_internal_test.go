package routes

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
)

// Browsers send a preflight first, because a request with a token or a JSON body is not a simple request.
func TestCORS_AllowsPredictionsFromConfiguredOrigins(t *testing.T) {
	t.Parallel()
	const named, other = "https://app.example.org", "https://other.example.org"
	a := newGuardedAPI(t)
	a.Origins = []string{named}
	for _, c := range []struct {
		name, method, path, origin, asked string
		status                            int
		allowed, varies                   bool
	}{
		{"preflight", "OPTIONS", "/invocations", named, "POST", http.StatusNoContent, true, true},
		{"preflight-of-a-student", "OPTIONS", "/v1/students/ada/attempts", named, "POST", http.StatusNoContent, true, true},
		{"request", "POST", "/invocations", named, "", http.StatusTeapot, true, true},
		{"read", "GET", "/v1/students/ada?limit=1", named, "", http.StatusTeapot, true, true},
		{"other-preflight", "OPTIONS", "/v1/students/ada/attempts", other, "POST", http.StatusTeapot, false, true},
		{"other-origin", "POST", "/invocations", other, "", http.StatusTeapot, false, true},
		{"origin-in-part", "POST", "/invocations", named + ".other.example", "", http.StatusTeapot, false, true},
		{"no-browser", "POST", "/invocations", "", "", http.StatusTeapot, false, true}, // caches still need Vary
		{"admins-route", "OPTIONS", "/v1/jobs", named, "POST", http.StatusTeapot, false, false},
		{"certificate", "GET", "/v1/students/ada/certificate", named, "", http.StatusForbidden, false, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := httptest.NewRequestWithContext(t.Context(), c.method, "https://c1.example.org:7070"+c.path, strings.NewReader("{}"))
			if c.asked == "" { // a preflight has no token
				withToken("app")(r)
			}
			for header, value := range map[string]string{"Origin": c.origin, "Access-Control-Request-Method": c.asked} {
				if value != "" {
					r.Header.Set(header, value)
				}
			}
			w := httptest.NewRecorder()
			a.withCORS(a.mux).ServeHTTP(w, r)
			want := ""
			if c.allowed {
				want = named
			}
			h := w.Header()
			if got := h.Get("Access-Control-Allow-Origin"); w.Code != c.status || got != want {
				t.Errorf("%d for %q, want %d for %q: %s", w.Code, got, c.status, want, w.Body)
			}
			if slices.Contains(h.Values("Vary"), "Origin") != c.varies || h.Get("Access-Control-Allow-Credentials") != "" {
				t.Errorf("headers %v", h)
			}
			if sent := strings.ToLower(h.Get("Access-Control-Allow-Headers")); c.status == http.StatusNoContent &&
				(h.Get("Access-Control-Allow-Methods") != c.asked || !strings.Contains(sent, "authorization, content-type")) {
				t.Errorf("the preflight allows %v", h)
			}
		})
	}
}

// CORS headers from a replica or the leader are replaced, because browsers reject duplicate values.
func TestCORS_ReplacesUpstreamHeaders(t *testing.T) {
	t.Parallel()
	const named = "https://app.example.org"
	a := newGuardedAPI(t)
	a.Origins = []string{named}
	h := a.withCORS(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header()["Access-Control-Allow-Origin"] = []string{named, named}
		w.Header().Set("Vary", "Accept-Encoding")
		_, _ = w.Write([]byte("{}")) // writing to a recorder cannot fail
	}))
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/invocations", nil)
	r.Header.Set("Origin", named)
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	if got := w.Header(); !slices.Equal(got.Values("Access-Control-Allow-Origin"), []string{named}) || !slices.Equal(got.Values("Vary"), []string{"Accept-Encoding", "Origin"}) {
		t.Errorf("headers %v", got)
	}
}

func TestCORS_IsDisabledWithoutConfiguredOrigins(t *testing.T) {
	t.Parallel()
	a := newGuardedAPI(t)
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "https://c1.example.org:7070/invocations", nil)
	withToken("app")(r)
	r.Header.Set("Origin", "https://app.example.org")
	w := httptest.NewRecorder()
	a.withCORS(a.mux).ServeHTTP(w, r)
	if h := w.Header(); h.Get("Access-Control-Allow-Origin") != "" || h.Get("Vary") != "" {
		t.Errorf("headers %v", h)
	}
}

func TestCORS_RejectsMalformedOrigins(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"https://app.example.org": "", "http://127.0.0.1:8080": "", "http://[::1]:8080": "",
		"*": "is not an origin", "null": "is not an origin", "": "is not an origin", "app.example.org": "is not an origin", "ftp://x": "is not an origin",
		"https://app.example.org/": "write https://app.example.org", "https://App.example.org": "write https://app.example.org",
		"https://app.example.org:443": "write https://app.example.org", "https://app.example.org/page?x=1": "write https://app.example.org",
		"https://lernen.schön.example": "xn--",
	} {
		err := CheckOrigin(text)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

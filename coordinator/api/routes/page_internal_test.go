package routes

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"cohort/coordinator/cluster/state"
)

// The web UI needs no token, and unknown paths get JSON errors.
func TestWebUI_IsServedWithoutToken(t *testing.T) {
	a := newAPI(Deps{State: state.New(), Consensus: leading{}, Logger: slog.New(slog.DiscardHandler)})
	for path, want := range map[string]struct {
		status int
		kind   string
	}{
		"/":               {http.StatusOK, "text/html; charset=utf-8"},
		"/assets/page.js": {http.StatusOK, "text/javascript; charset=utf-8"},
		"/assets/none.js": {http.StatusNotFound, "application/json"},
		"/v1/none":        {http.StatusNotFound, "application/json"},
		"/none":           {http.StatusNotFound, "application/json"},
	} {
		w := httptest.NewRecorder()
		a.mux.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
		if kind := w.Header().Get("Content-Type"); w.Code != want.status || kind != want.kind {
			t.Errorf("%s: %d %s, want %d %s", path, w.Code, kind, want.status, want.kind)
		}
	}
}

// Another site cannot use a user's browser to change a cluster that requires no token. An application's backend may
// still proxy requests from its own web pages.
func TestCSRF_RejectsCrossSiteWrites(t *testing.T) {
	a := newGuardedAPI(t)
	for _, c := range []struct {
		path, origin string
		want         int
	}{
		{"/v1/jobs", "", http.StatusTeapot}, // not a browser
		{"/v1/jobs", "http://127.0.0.1:7070", http.StatusTeapot},
		{"/v1/jobs", "http://other.example", http.StatusForbidden},
		{"/v1/students/ann/attempts", "http://app.example", http.StatusTeapot},
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "http://127.0.0.1:7070"+c.path, strings.NewReader("{}"))
		r.Header.Set("Content-Type", "application/json")
		if c.origin != "" {
			r.Header.Set("Origin", c.origin)
		}
		w := httptest.NewRecorder()
		a.mux.ServeHTTP(w, r)
		if w.Code != c.want {
			t.Errorf("%s from %q: %d, want %d", c.path, c.origin, w.Code, c.want)
		}
	}
}

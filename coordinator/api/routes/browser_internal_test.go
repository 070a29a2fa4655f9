package routes

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

// statusOf returns the status of a request without TLS. Empty headers are omitted.
func statusOf(t *testing.T, a *api, method, path, host string, headers map[string]string) int {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), method, path, nil)
	r.Host = host
	for name, value := range headers {
		if value != "" {
			r.Header.Set(name, value)
		}
	}
	w := httptest.NewRecorder()
	a.mux.ServeHTTP(w, r)
	return w.Code
}

func TestCheckHost_RefusesPublicNamesOnALoopbackListener(t *testing.T) {
	const served, refused = http.StatusTeapot, http.StatusForbidden
	a := newGuardedAPI(t)
	a.LoopbackNames = []string{"localhost", "Desk.School.Example", "*.lab.example"}
	for host, want := range map[string]int{
		"127.0.0.1:7070": served, "[::1]:7070": served, "[::ffff:127.0.0.1]:7070": served, "192.0.2.7:7070": served,
		"localhost:7070": served, "localhost.:7070": served, "c1:7070": served, "proxy.site.example": served,
		"ui.localhost:7070": served, "Laptop.LOCAL:7070": served, "host.docker.internal:7070": served,
		"desk.school.example:7070": served, "desk.school.example.:7070": served, "a.lab.example:7070": served,

		"site.example:7070": refused, "site.example.:7070": refused, "127.0.0.1.site.example:7070": refused,
		"localhost.site.example:7070": refused, "site.nonlocal:7070": refused, "a.desk.school.example:7070": refused,
	} {
		if got := statusOf(t, a, http.MethodGet, "/v1/students/ann", host, nil); got != want {
			t.Errorf("%s: status = %d, want %d", host, got, want)
		}
	}
}

func TestCheckHost_AppliesOnlyWhereNoTokenIsNeeded(t *testing.T) {
	names := []string{"localhost"}
	for name, c := range map[string]struct {
		names       []string
		plainAPI    bool
		path, token string
		want        int
	}{
		"an invented token":       {names: names, path: "/v1/jobs", token: "Bearer invented", want: http.StatusForbidden},
		"another listener":        {path: "/v1/jobs", want: http.StatusTeapot},
		"a proxy":                 {names: names, plainAPI: true, path: "/v1/jobs", token: "Bearer viewer", want: http.StatusTeapot},
		"the web UI, via a proxy": {names: names, plainAPI: true, path: "/", want: http.StatusTeapot},
	} {
		a := newGuardedAPI(t)
		a.LoopbackNames = c.names
		a.PlainAPI = c.plainAPI
		if got := statusOf(t, a, http.MethodGet, c.path, "site.example:8443", map[string]string{"Authorization": c.token}); got != c.want {
			t.Errorf("%s: status = %d, want %d", name, got, c.want)
		}
	}
}

func TestCheckOrigin_ExemptsOnlyJSONCSVAndListedOriginsOnApplicationRoutes(t *testing.T) {
	const (
		served, refused = http.StatusTeapot, http.StatusForbidden
		attempts, form  = "/v1/students/ann/attempts", "application/x-www-form-urlencoded"
		listed, other   = "https://tutor.example", "https://site.example"
	)
	a := newGuardedAPI(t)
	a.Origins = []string{listed}
	for _, c := range []struct {
		path, origin, contentType string
		want                      int
	}{
		{attempts, "", form, served}, // curl -d
		{attempts, listed, "text/plain", served},
		{attempts, other, "Application/JSON; charset=utf-8", served},
		{"/invocations", other, "text/csv", served},
		{attempts, other, "", refused},
		{attempts, other, form, refused},
		{attempts, other, "multipart/form-data; boundary=x", refused},
		{attempts, other, "text/plain; type=application/json", refused},
		{attempts, "null", "text/plain", refused},
		{"/v1/jobs", listed, "application/json", refused},
	} {
		headers := map[string]string{"Origin": c.origin, "Content-Type": c.contentType}
		if got := statusOf(t, a, http.MethodPost, c.path, "127.0.0.1:7070", headers); got != c.want {
			t.Errorf("%s from %q as %q: status = %d, want %d", c.path, c.origin, c.contentType, got, c.want)
		}
	}
}

package audit_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/ops/audit"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// serve sends a request from the user ann to an audited mux with one route, and returns the response.
func serve(t *testing.T, l *audit.Log, pattern string, write bool, h http.HandlerFunc, method, path string) *httptest.ResponseRecorder {
	t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc(pattern, h)
	ctx := access.With(t.Context(), access.Identity{Name: "ann", Role: wire.AccessOperator, From: "10.0.0.1"})
	w := httptest.NewRecorder()
	l.Record(mux, write).ServeHTTP(w, httptest.NewRequestWithContext(ctx, method, path, nil))
	return w
}

func TestRequest_IsRecordedBeforeResponseIsSent(t *testing.T) {
	t.Parallel()
	l := open(t, t.TempDir(), 0)
	w := serve(t, l, "GET /v1/students/{student}", false, func(w http.ResponseWriter, r *http.Request) {
		service.NoteStudents(r.Context(), "eve")
		if l.Head().Seq != 0 {
			t.Error("it is recorded before its status is known")
		}
		w.WriteHeader(http.StatusNotFound)
		if l.Head().Seq != 1 {
			t.Error("the answer begins before it is recorded")
		}
		_, _ = w.Write([]byte("no bob"))
	}, http.MethodGet, "/v1/students/bob")
	if w.Code != http.StatusNotFound || w.Body.String() != "no bob" {
		t.Errorf("answered %d %s", w.Code, w.Body)
	}
	got := readAll(t, l, audit.Query{})[0]
	if got.Who != "ann" || got.Role != wire.AccessOperator || got.From != "10.0.0.1" || got.What != "GET /v1/students/{student}" ||
		got.Result != "404" || !slices.Equal(got.Students, []string{l.Hash("bob"), l.Hash("eve")}) {
		t.Errorf("recorded %+v", got)
	}
	serve(t, l, "GET /empty", false, func(http.ResponseWriter, *http.Request) {}, http.MethodGet, "/empty")
	if got := readAll(t, l, audit.Query{}); len(got) != 2 || got[1].Result != "200" {
		t.Errorf("an empty answer is recorded as %+v", got)
	}
}

// A response is withheld if the request cannot be recorded, unless the request is a write.
func TestResponse_IsWithheldIfRequestCannotBeRecorded(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	l := open(t, dir, 1)
	appendLines(t, l, 1)
	if err := os.Mkdir(filepath.Join(dir, "00000000000000000002.jsonl"), 0o700); err != nil {
		t.Fatal(err)
	}
	answers := map[string]http.HandlerFunc{
		"write": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "6")
			_, _ = w.Write([]byte("secret"))
		},
		"flush": func(w http.ResponseWriter, _ *http.Request) {
			_ = http.NewResponseController(w).Flush()
			_, _ = w.Write([]byte("secret"))
		},
		"copy": func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.Copy(w, struct{ io.Reader }{strings.NewReader("secret")}) // exercises ReadFrom
		},
	}
	for name, h := range answers {
		w := serve(t, l, "GET /{student}", false, h, http.MethodGet, "/bob")
		if w.Code != http.StatusServiceUnavailable || strings.Contains(w.Body.String(), "secret") || !strings.Contains(w.Body.String(), "audit trail") ||
			w.Header().Get("Content-Length") != "" {
			t.Errorf("%s: answered %d %s", name, w.Code, w.Body)
		}
	}
	w := serve(t, l, "POST /{student}", true, answers["write"], http.MethodPost, "/bob")
	if w.Code != http.StatusOK || w.Body.String() != "secret" {
		t.Errorf("a write: answered %d %s", w.Code, w.Body)
	}
	if err := l.Close(); err != nil {
		t.Error(err)
	}
}

package routes

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/cluster/state"
)

// A wrong method on an existing path gets a 405 that lists the allowed methods, never a 404.
func TestRouter_ListsAllowedMethodsIn405Response(t *testing.T) {
	t.Parallel()
	a := newAPI(Deps{State: state.New(), Logger: slog.New(slog.DiscardHandler), Copies: noCopies{}, Metrics: http.NotFoundHandler()})
	send := func(method, path string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		a.mux.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), method, path, nil))
		return w
	}
	for pattern := range a.routes {
		method, path, ok := strings.Cut(pattern, " ")
		if !ok {
			continue // the route accepts every method
		}
		w := send(http.MethodPatch, strings.NewReplacer("{$}", "", "{", "", "}", "").Replace(path))
		if w.Code != http.StatusMethodNotAllowed || !slices.Contains(strings.Split(w.Header().Get("Allow"), ", "), method) {
			t.Errorf("PATCH %s: %d, Allow: %s", path, w.Code, w.Header().Get("Allow"))
		}
	}
	if w := send(http.MethodGet, "/v1/nothing"); w.Code != http.StatusNotFound || !strings.Contains(w.Body.String(), "no such route") || w.Header().Get("Allow") != "" {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	if w := send(http.MethodGet, "/v1/openapi.json"); w.Code != http.StatusOK || w.Body.Len() != len(openAPI) {
		t.Errorf("the description: %d, %d bytes", w.Code, w.Body.Len())
	}
}

package mlflow_test

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/wire"
)

// The calls share one route that admits all readers, so a new call that lacks a guard would be open to viewers.
func TestCalls_RequireTheirRoles(t *testing.T) {
	reads := regexp.MustCompile(`^GET |/search|/get-latest-versions$`)
	registry := regexp.MustCompile(`/registered-models/|/model-versions/`)
	c := newCluster(t)
	for _, pattern := range c.service.CallPatterns() {
		isImport := strings.Contains(pattern, "/cohort-import/")
		isRead := reads.MatchString(pattern) && !isImport
		isTracking := !isImport && !registry.MatchString(pattern)
		for role, want := range map[wire.Access]bool{
			wire.AccessViewer: isRead, wire.AccessResearcher: isRead || isTracking, wire.AccessOperator: true,
		} {
			method, path, ok := strings.Cut(strings.NewReplacer("{$}", "", "{", "", "}", "").Replace(pattern), " ")
			if !ok {
				continue // the handler of unknown calls
			}
			ctx := access.With(t.Context(), access.Identity{Name: "ann", Role: role})
			w := httptest.NewRecorder()
			c.mux.ServeHTTP(w, httptest.NewRequestWithContext(ctx, method, path, strings.NewReader("{}")))
			if got := w.Code != http.StatusForbidden; got != want {
				t.Errorf("%s admits the role %s: %t, want %t", pattern, role, got, want)
			}
		}
	}
}

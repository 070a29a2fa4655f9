package routes_test

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/api/routes"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/wire"
)

// filteredCluster has a schedule that drops one value, with a run and a backfill, and a job with another filter. It returns a function
// that reads a path with a role's token.
func filteredCluster(t *testing.T, value string) func(role, path string) string {
	t.Helper()
	const start = `kind: pipeline, source: {kind: lake, lake: {url: /logs}}, register: {model: sums}, `
	b := newBench(t)
	b.ready()
	file := `{name: nightly, schedule: "@yearly", ` + start + `data: {filter: [{column: mail, drop: [` + value + `]}]}} # ` + value
	if _, err := b.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: file}); err != nil {
		t.Fatal(err)
	}
	if _, err := b.api.TriggerSchedule(t.Context(), "nightly"); err != nil {
		t.Fatal(err)
	}
	if _, err := b.api.Backfill(t.Context(), "nightly", wire.BackfillRequest{From: "2020-01-01", To: "2021-06-01", Parallel: 1}); err != nil {
		t.Fatal(err)
	}
	other := `{name: other, kind: features, source: {kind: lake, lake: {url: /b}}, data: {filter: [{column: mail, keep: [` + value + `]}]}}`
	if _, err := b.api.Submit(t.Context(), other); err != nil {
		t.Fatal(err)
	}
	for _, role := range []string{"viewer", "operator"} {
		b.must(wire.CmdPutToken, wire.PutToken{Token: wire.Token{ID: role, Name: role, Role: wire.Access(role), Hash: access.HashSecret(role)}})
	}
	api := routes.New(routes.Deps{
		State: b.state, Consensus: b.solo, Blobs: b.blobs, Progress: jobview.NewProgress(), Logger: slog.New(slog.DiscardHandler), PlainAPI: true,
	})
	return func(role, path string) string {
		t.Helper()
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil)
		r.Header.Set("Authorization", "Bearer "+role)
		w := httptest.NewRecorder()
		api.ServeHTTP(w, r)
		body, err := io.ReadAll(w.Body)
		if err != nil || w.Code != http.StatusOK {
			t.Fatalf("GET %s: status = %d (%s, %v), want 200", path, w.Code, body, err)
		}
		return string(body)
	}
}

func pathsWithFilters() []string {
	return []string{
		"/v1/jobs?stages=100", "/v1/jobs/nightly", "/v1/jobs/nightly?omit_defaults=true", "/v1/overview", "/v1/schedules",
		"/v1/schedules/nightly", "/v1/compare?job=nightly&job=other",
	}
}

func TestViewer_SeesTheColumnsOfFiltersButNotTheirValues(t *testing.T) {
	get := filteredCluster(t, "ada@school.example")
	for _, path := range pathsWithFilters() {
		shown := get("viewer", path)
		if strings.Contains(shown, "ada@") {
			t.Errorf("%s shows the value to a viewer: %s", path, shown)
		}
		if !strings.Contains(shown, "mail") {
			t.Errorf("%s hides the column from a viewer: %s", path, shown)
		}
		if full := get("operator", path); !strings.Contains(full, "ada@school.example") {
			t.Errorf("%s hides the value from an operator: %s", path, full)
		}
	}
}

func TestViewer_SeesNoHashThatDependsOnAFilterValue(t *testing.T) {
	ada, bob := filteredCluster(t, "ada"), filteredCluster(t, "bob")
	hashes := regexp.MustCompile(`[0-9a-f]{16,}`)
	for _, path := range pathsWithFilters() {
		before := ada("operator", path)
		got := hashes.FindAllString(ada("viewer", path), -1)
		if diff := cmp.Diff(got, hashes.FindAllString(bob("viewer", path), -1)); diff != "" {
			t.Errorf("%s: the hashes differ between two values:\n%s", path, diff)
		}
		if diff := cmp.Diff(hashes.FindAllString(before, -1), hashes.FindAllString(ada("operator", path), -1)); diff != "" {
			t.Errorf("%s: a viewer's request changed the hashes that an operator sees:\n%s", path, diff)
		}
	}
}

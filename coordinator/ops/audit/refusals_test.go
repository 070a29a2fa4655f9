package audit_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/ops/audit"
)

func TestRecordRefusal_BoundsLinesPerCallerAndRoute(t *testing.T) {
	t.Parallel()
	l := open(t, t.TempDir(), 0)
	refuse := func(id access.Identity, pattern string, times int, wantLines uint64) {
		t.Helper()
		r := httptest.NewRequestWithContext(access.With(t.Context(), id), http.MethodGet, "/", nil)
		r.Pattern = pattern
		before := l.Head().Seq
		for range times {
			l.RecordRefusal(r)
		}
		if got := l.Head().Seq - before; got != wantLines {
			t.Errorf("%d refusals of %s on %s: got %d lines, want %d", times, id.Name, pattern, got, wantLines)
		}
	}
	expectCount := func(want string) {
		t.Helper()
		lines := readAll(t, l, audit.Query{})
		if got := lines[len(lines)-1].Text; !strings.HasSuffix(got, want) {
			t.Errorf("text of the last line = %q, want the ending %q", got, want)
		}
	}
	ann := access.Identity{Name: "ann", Proven: true}
	refuse(ann, "GET /a", 100, 20)
	refuse(ann, "GET /b", 1, 1)
	refuse(access.Identity{Name: "bob", Proven: true}, "GET /a", 1, 1)
	refuse(access.Identity{Name: "stranger"}, "GET /a", 1, 0)
	l.EndRefusalPeriods(time.Now().Add(-time.Hour))
	refuse(ann, "GET /a", 1, 0)
	l.EndRefusalPeriods(time.Now())
	expectCount(": 81")

	refuse(ann, "GET /a", 25, 20)
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	l = open(t, l.Dir, 0)
	expectCount(": 5")
}

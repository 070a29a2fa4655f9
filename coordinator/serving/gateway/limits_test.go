package gateway

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/serving/scoring/scoringtest"
	"cohort/coordinator/wire"
)

func TestGateway_RejectsOversizedRequestsBeforeDecoding(t *testing.T) {
	o, replica := newFakeCluster(t, ""), newFake(t)
	o.deploy(deployed(trafficRoutes(100), []*fake{replica}))
	check := func(name, method, path, kind, body string) {
		var status int
		allocated := scoringtest.Allocated(func() { status, _, _ = o.sendAs(method, path, body, "Content-Type", kind) })
		if status != http.StatusBadRequest || allocated > 5*len(body) {
			t.Errorf("%s: got status %d after allocating %d bytes, want 400 and at most %d", name, status, allocated, 5*len(body))
		}
	}
	for _, q := range scoringtest.Oversized() {
		if q.Counted {
			check(q.Name, http.MethodPost, "/invocations", q.ContentType, q.Body(12<<20))
		}
	}
	if calls := replica.calls.Load(); calls != 0 {
		t.Errorf("%d requests were forwarded, want none", calls)
	}
	for _, q := range []struct{ method, path, field, element string }{
		{http.MethodPost, "ann/attempts", "attempts", "{}"},
		{http.MethodPost, "ann/attempts", "skills", "1"},
		{http.MethodPut, "ann/attempts/a1", "skills", "1"},
		{http.MethodPost, "ann/next", "items", "{}"},
		{http.MethodPost, "standing", "students", `""`},
	} {
		body := `{"` + q.field + `":[` + strings.Repeat(q.element+",", 1_000_000) + q.element + `]}`
		check(q.path+" "+q.field, q.method, "/v1/students/"+q.path, "application/json", body)
	}
}

func TestParseAttempt_ReadsWholeNumbersAsNames(t *testing.T) {
	for fields, want := range map[string][2]string{
		`"skill":12.0,"item":3.00`:       {"12", "3"},
		`"skills":[4.5e1,12.0],"item":3`: {"12+45", "3"},
		`"skill":"12.0","item":3.5`:      {"12.0", "3.5"},
	} {
		a, err := parseAttempt("", []byte(`{"id":"a","correct":true,`+fields+`}`), "ann", "")
		if got := [2]string{a.Skill, a.Item}; err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", fields, got, err, want)
		}
	}
}

func TestParseNext_ReadsWholeNumbersAsNames(t *testing.T) {
	body := `{"items":[{"item":3.0,"skill":12.0}],"after":{"12.0":[7.0]}}`
	got, err := parseNext(httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", strings.NewReader(body)))
	want := wire.NextRequest{Items: []wire.Question{{Item: "3", Skill: "12"}}, After: map[string][]string{"12": {"7"}}}
	if d := cmp.Diff(want, got); err != nil || d != "" {
		t.Error(err, d)
	}
}

func TestViewStudent_ClampsLimit(t *testing.T) {
	o := newFakeCluster(t, "")
	if status, text, _ := o.get("/v1/students/ann?limit=1000000000"); status != http.StatusOK {
		t.Errorf("got status %d, want 200: %s", status, text)
	}
}

package routes_test

import (
	"compress/gzip"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"runtime"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/api/routes"
	"cohort/coordinator/client"
	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/wire"
)

// get requests an API path and decodes the JSON response.
func (b *bench) get(path string, into any) {
	b.t.Helper()
	r, err := http.Get(b.url + path)
	if err != nil {
		b.t.Fatal(err)
	}
	defer r.Body.Close() //nolint:errcheck // tests
	if err := json.NewDecoder(r.Body).Decode(into); err != nil || r.StatusCode != http.StatusOK {
		b.t.Fatalf("%s: status %d, %v", path, r.StatusCode, err)
	}
}

func TestListJobs_AppliesQueryParameters(t *testing.T) {
	b := newTrainingBench(t)
	b.trainedJob("demo-a1", "demo", "lr: 0.01", 2)
	b.trainedJob("demo-a2", "demo", "lr: 0.02", 3)
	b.trainedJob("other-a1", "other", "lr: 0.02", 3)
	// Submission times have millisecond resolution, so the last job matches since=1ns until the clock advances.
	for submitted := time.Now().UnixMilli(); time.Now().UnixMilli() <= submitted+1; {
		runtime.Gosched()
	}
	for query, want := range map[string]struct{ ids, result, stages int }{
		"":                                {3, 1, 0},
		"?name=demo":                      {2, 1, 2},
		"?name=demo&stages=1":             {2, 1, 1},
		"?search=EMO-A&result=none":       {2, 0, 0},
		"?search=a1&result=x&result=test": {2, 1, 0},
		"?since=1h&status=done&limit=1":   {1, 1, 0},
		"?since=1ns":                      {0, 0, 0},
		"?" + url.Values{"search": {"%"}}.Encode(): {0, 0, 0},
	} {
		var jobs []wire.JobView
		b.get("/v1/jobs"+query, &jobs)
		if len(jobs) != want.ids {
			t.Errorf("%q: %d jobs, want %d", query, len(jobs), want.ids)
		}
		for _, j := range jobs {
			if len(j.Result) != want.result || len(j.Stages) != want.stages {
				t.Errorf("%q: %s has %d results and %d stages, want %+v", query, j.ID, len(j.Result), len(j.Stages), want)
			}
		}
	}
	jobs, err := b.api.ListJobs(t.Context(), client.JobQuery{Name: "demo", Search: "a2", Status: wire.Done, Since: time.Hour, Limit: 5})
	if err != nil || len(jobs) != 1 || jobs[0].ID != "demo-a2" || len(jobs[0].Stages) != 0 {
		t.Errorf("got %+v, %v", jobs, err)
	}

	var c wire.Comparison
	b.get("/v1/compare?name=demo", &c)
	if len(c.Runs) != 2 || c.Runs[0].ID != "demo-a2" || len(c.Runs[0].Epochs) != 3 || len(c.Settings) != 1 {
		t.Errorf("compared %+v", c)
	}
	if b.get("/v1/compare?name=nothing", &c); c.Runs == nil || len(c.Runs) != 0 {
		t.Errorf("compared %+v", c)
	}
	for _, path := range []string{"/v1/compare?name=demo&job=other", "/v1/jobs?since=monday", "/v1/jobs?since=-1h", "/v1/jobs?stages=x"} {
		w := httptest.NewRecorder()
		api := routes.New(routes.Deps{State: b.state, Consensus: b.solo, Progress: jobview.NewProgress()})
		api.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
		if w.Code != http.StatusBadRequest {
			t.Errorf("%s: %d %s", path, w.Code, w.Body)
		}
	}
}

// Large responses are compressed, except for local clients and clients that do not accept gzip.
func TestCompression_AppliesToLargeResponsesForRemoteClients(t *testing.T) {
	b := newTrainingBench(t)
	b.trainedJob("demo-a1", "demo", "lr: 0.01", 1000)
	api := routes.New(routes.Deps{State: b.state, Consensus: b.solo, Progress: jobview.NewProgress()})
	plain := ""
	for _, c := range []struct {
		from, accept, path string
		packed             bool
	}{
		{"127.0.0.1:1", "gzip", "/v1/jobs/demo/metrics", false},
		{"[::1]:1", "gzip", "/v1/jobs/demo/metrics", false},
		{"192.0.2.1:1", "", "/v1/jobs/demo/metrics", false},
		{"192.0.2.1:1", "gzip, br", "/v1/jobs/demo/metrics", true},
		{"192.0.2.1:1", "gzip", "/v1/jobs?limit=1", false},
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, c.path, nil)
		r.RemoteAddr = c.from
		r.Header.Set("Accept-Encoding", c.accept)
		w := httptest.NewRecorder()
		api.ServeHTTP(w, r)
		if packed := w.Header().Get("Content-Encoding") == "gzip"; packed != c.packed || w.Header().Get(wire.HeaderIndex) == "" {
			t.Errorf("%+v: headers %v", c, w.Header())
			continue
		}
		text := w.Body.String()
		if c.packed {
			unpacked, err := gzip.NewReader(w.Body)
			if err != nil {
				t.Fatal(err)
			}
			all, err := io.ReadAll(unpacked)
			if err != nil {
				t.Fatal(err)
			}
			text = string(all)
		}
		if plain == "" {
			plain = text
		}
		if strings.HasSuffix(c.path, "metrics") && strings.TrimSpace(text) != strings.TrimSpace(plain) {
			t.Errorf("%+v: another answer", c)
		}
	}
}

func TestAlertsAndSilences_AreFoundByIDPrefix(t *testing.T) {
	b := newTrainingBench(t)
	ctx := t.Context()
	for _, id := range []string{"ab1", "ab2", "c1"} {
		b.must(wire.CmdPutAlerts, wire.PutAlerts{Alerts: []wire.Alert{{ID: id, Rule: id, Status: wire.AlertFiring, Since: 1, Text: "x", Count: 1}}})
		b.must(wire.CmdPutSilence, wire.PutSilence{Silence: wire.Silence{ID: id, Rule: id, By: "ann", Reason: "known", Until: time.Now().Add(time.Hour).UnixMilli()}})
	}
	if a, err := b.api.Alert(ctx, "c"); err != nil || a.ID != "c1" {
		t.Errorf("got %+v, %v", a, err)
	}
	if r, err := b.api.AckAlert(ctx, "c", wire.AckRequest{}); err != nil || r.ID != "c1" {
		t.Errorf("got %+v, %v", r, err)
	}
	if r, err := b.api.EndSilence(ctx, "c"); err != nil || r.ID != "c1" {
		t.Errorf("got %+v, %v", r, err)
	}
	for what, call := range map[string]func(id string) error{
		"alert":       func(id string) error { _, err := b.api.Alert(ctx, id); return err },
		"acknowledge": func(id string) error { _, err := b.api.AckAlert(ctx, id, wire.AckRequest{}); return err },
		"silence":     func(id string) error { _, err := b.api.EndSilence(ctx, id); return err },
	} {
		if err := call("ab"); code(err) != wire.CodeConflict || !strings.Contains(err.Error(), "ab1, ab2") {
			t.Errorf("%s: %v", what, err)
		}
		if err := call("x"); code(err) != wire.CodeNotFound {
			t.Errorf("%s: %v", what, err)
		}
	}
}

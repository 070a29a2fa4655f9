package gateway

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane"
)

// newClusterWithoutTraffic returns a cluster whose only model is not the default, and has the given further records.
// The student ann has exported answers to q1, q2 and q3, and the key of q2 was wrong.
func newClusterWithoutTraffic(t *testing.T, records ...string) *fakeCluster {
	t.Helper()
	o := newFakeCluster(t, "")
	snapshot := strings.Builder{}
	must(o.State.Read().WriteTo(&snapshot))
	lines := strings.Split(strings.TrimSpace(snapshot.String()), "\n")
	lines = append(lines[:len(lines)-1],
		`{"table":"models","record":{"name":"m","versions":1,"production":1}}`,
		`{"table":"versions","record":{"model":"m","version":1}}`)
	lines = append(lines, records...)
	lines = append(lines, fmt.Sprintf(`{"end":true,"count":%d}`, len(lines)-1), "")
	if err := o.State.Restore(strings.NewReader(strings.Join(lines, "\n"))); err != nil {
		t.Fatal(err)
	}

	var events []dataplane.Event
	for k, item := range []string{"q1", "q2", "q3"} {
		events = append(events, dataplane.Event{Student: "ann", Time: morning + int64(k)*pause, ID: item, Item: item, Skill: "s1"})
	}
	versions := map[int]*wire.ModelVersion{}
	o.learnFrom(versions, 1, events)
	o.know(versions, maskKey)

	resolution := wire.ItemResolution{Model: "m", Item: "q2", Verdict: wire.VerdictWrongKey, Until: "2026-06-01T00:00:00Z"}
	command := must(state.Envelope(wire.CmdResolveItem, wire.ResolveItem{Resolution: resolution}, "test", ""))
	if out := must(o.propose(t.Context(), command)); out.Code != wire.OK {
		t.Fatalf("the resolution got %+v, want success", out)
	}
	return o
}

func TestStudentView_KeepsExportsAndExclusionsWithoutTraffic(t *testing.T) {
	o := newClusterWithoutTraffic(t, `{"table":"deployments","record":{"model":"m"}}`)
	for _, query := range []string{"", "?model=m"} {
		view := readAs[wire.StudentView](t, o, "/v1/students/ann"+query)
		if view.Answers != 2 || view.Excluded != 1 {
			t.Errorf("student%s: got %d answers and %d excluded, want 2 and 1", query, view.Answers, view.Excluded)
		}
		_, class, _ := o.send("/v1/students/standing"+query, `{"students":["ann"]}`)
		if !strings.Contains(class, `"excluded":1`) {
			t.Errorf("class%s: got %s, want one excluded answer", query, class)
		}
	}
}

func TestStudentRoutes_RejectUnknownModel(t *testing.T) {
	o := newClusterWithoutTraffic(t)
	for _, c := range []struct{ method, path, body string }{
		{method: http.MethodGet, path: "ann"},
		{method: http.MethodPost, path: "standing", body: `{"students":["ann"]}`},
		{method: http.MethodPost, path: "ann/next", body: `{"skills":["s1"]}`},
		{method: http.MethodPost, path: "ann/attempts", body: attemptText("1", "s1", true)},
	} {
		for _, model := range []string{"typo", "m@typo"} {
			status, text, _ := o.sendAs(c.method, "/v1/students/"+c.path+"?model="+model, c.body)
			if status != http.StatusNotFound {
				t.Errorf("%s with model %s: got %d %s, want 404", c.path, model, status, text)
			}
		}
	}
}

func TestStudentView_IgnoresModelThatWasNeverDeployed(t *testing.T) {
	o := newClusterWithoutTraffic(t)
	if got := o.State.Read().ImpliedModel(); got != "" {
		t.Errorf("implied model = %q, want none", got)
	}
	if _, class, _ := o.send("/v1/students/standing", `{"students":["ann"]}`); strings.Contains(class, `"excluded":1`) {
		t.Errorf("class = %s, want no answers of the trial's data", class)
	}
}

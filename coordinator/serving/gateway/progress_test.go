package gateway

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
)

func TestProgress_MatchesBetweenStudentAndClassResponses(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	for k := range 11 {
		o.attempt("ann", fmt.Sprint("a", k), "s1", k == 0)
	}
	for k := range 4 {
		o.attempt("ann", fmt.Sprint("b", k), "s2", k > 1)
	}
	var class wire.StandingsReply
	if _, text, _ := o.send("/v1/students/standing?progress=true", `{"students":["ann"]}`); json.Unmarshal([]byte(text), &class) != nil {
		t.Fatal(text)
	}
	want := &wire.StudentProgress{Skills: map[string]wire.SkillProgress{
		"s1": {Status: wire.StatusStuck, Answers: 11, Correct: 1, Streak: -10},
		"s2": {Status: wire.StatusLearning, Answers: 4, Correct: 2, Streak: 2},
	}}
	for name, got := range map[string]*wire.StudentProgress{
		"student": readAs[wire.StudentView](t, o, "/v1/students/ann?progress=true").Progress, "class": class.Students[0].Progress,
	} {
		if d := cmp.Diff(want, got, cmpopts.IgnoreFields(wire.SkillProgress{}, "LastTime", "Known")); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
	}
	if got := readAs[wire.StudentView](t, o, "/v1/students/ann").Progress; got != nil {
		t.Errorf("without the parameter: got %+v, want no progress", got)
	}
	for _, query := range []string{"progress=maybe", "progress=true&fields=p", "progress=true&skill=s1"} {
		if status, text, _ := o.send("/v1/students/standing?"+query, `{"students":["ann"]}`); status != http.StatusBadRequest {
			t.Errorf("%s: got %d %s, want 400", query, status, text)
		}
	}
}

func TestProgress_RequiresEvidenceIfModelReportsNoMastery(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		outcomes string
		p        float64
		reported string
		want     string
	}{
		{"1111", 0.9, "", wire.StatusLearned},
		{"1111", 0.7, "", wire.StatusLearning},
		{"011", 0.9, "", wire.StatusLearning},
		{"00100", 0.9, "", wire.StatusLearning},
		{"1111", 0.9, wire.StatusDue, wire.StatusDue},
	} {
		model := advice.Predictions{ConfirmsProgress: true}
		if c.reported != "" {
			model.Masteries = map[string]wire.Mastery{"a": {Status: c.reported}}
		}
		summary := studentWith("a="+c.outcomes).Summarise(model, map[string]float64{"a": c.p}, 0)
		if got := summary.Skills["a"].Status; got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

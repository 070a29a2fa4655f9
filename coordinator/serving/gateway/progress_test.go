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
	for _, query := range []string{"progress=maybe", "fields=progress"} {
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
		{"1111", 0.9, wire.StatusDue, wire.StatusLearned},
		{"111100", 0.9, wire.StatusLearned, wire.StatusDue},
	} {
		model := advice.Predictions{ConfirmsProgress: true}
		if c.reported != "" {
			model.Masteries = map[string]wire.Mastery{"a": {Status: c.reported}}
		}
		summary := studentWith("a="+c.outcomes).Summarise(nil, model, map[string]float64{"a": c.p}, 0)
		if got := summary.Skills["a"].Status; got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestProgress_IsTheSameForEverySelection(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	for skill, outcomes := range map[string]string{"s0": "111000", "s1": "11100", "s2": "111111"} {
		for k, outcome := range outcomes {
			o.attempt("ann", fmt.Sprint(skill, "-", k), skill, outcome == '1')
		}
	}
	read := func(query string) wire.StudentView { return readAs[wire.StudentView](t, o, "/v1/students/ann?"+query) }
	whole := read("progress=true").Progress.Skills
	for query, skills := range map[string][]string{
		"fields=":                    {"s0", "s1", "s2"},
		"fields=&skill=s1&skill=new": {"s1"},
		"fields=next&skill=s2":       {"s2"},
	} {
		want := map[string]wire.SkillProgress{}
		var reviews []string
		for _, skill := range skills {
			want[skill] = whole[skill]
			if skill != "s2" {
				reviews = append(reviews, skill)
			}
		}
		got := read("progress=true&" + query)
		diff := cmp.Diff(want, got.Progress.Skills, cmpopts.EquateApprox(0, 1e-3)) + cmp.Diff(reviews, got.Reviews)
		if diff != "" || got.P != nil || got.Mastery != nil {
			t.Errorf("%s: got %+v (-want +got):\n%s", query, got, diff)
		}
	}
	if got := read("fields=reviews"); len(got.Reviews) != 2 || got.Progress != nil || read("").Reviews != nil {
		t.Errorf("got %+v, want only two reviews, and only on request", got)
	}
}

package gateway

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

func (o *fakeCluster) next(student, body string) (r wire.NextReply) {
	o.t.Helper()
	status, text, _ := o.send("/v1/students/"+student+"/next", body)
	if err := json.Unmarshal([]byte(text), &r); err != nil || status != http.StatusOK {
		o.t.Fatalf("%s: got status %d: %s", body, status, text)
	}
	return r
}

func TestNext_UnblocksSkillOncePrerequisiteIsKnown(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	const body = `{"skills":["s2","s1"],"after":{"s2":["s1"]}}`
	for k := range 3 {
		r := o.next("ann", body)
		if r.Next.Skill != "s1" || len(r.Blocked) != 1 || *r.Blocked[0].Needs[0].Known != *r.Known || !strings.Contains(r.Reason, "0.95 is required") {
			t.Fatalf("after %d correct answers: got %+v, want s1, and s2 blocked", k, r)
		}
		o.attempt("ann", fmt.Sprint(k), "s1", true)
	}
	if r := o.next("ann", body); r.Next.Skill != "s2" || r.Blocked != nil || r.Reason != "Skill s2 is the next new skill." {
		t.Errorf("got %+v, want s2", r)
	}
	// The cached student must not outlive a correction.
	if status, text, _ := o.sendAs(http.MethodPut, "/v1/students/ann/attempts/1", `{"skill":"s1","correct":false}`); status != http.StatusOK {
		t.Fatalf("got status %d: %s", status, text)
	}
	if r := o.next("ann", body); r.Next.Skill != "s1" {
		t.Errorf("after a correction: got %+v, want s1", r)
	}
}

func TestNext_ChoosesQuestionWithoutAModel(t *testing.T) {
	o := newFakeCluster(t, "")
	const body = `{"skills":["subtract","add"],"after":{"subtract":["add"]}}`
	for k, want := range []string{"add", "add", "add", "subtract"} {
		r := o.next("ann", body)
		if r.Next.Skill != want || r.Model.Version != 0 || !strings.HasPrefix(r.Reason, "No model is serving") || r.Next.P < 0.25 || r.Next.P > 0.9 {
			t.Fatalf("after %d correct answers: got %+v, want %s without a model", k, r, want)
		}
		o.attempt("ann", fmt.Sprint(k), "add", true)
	}
}

func TestStuck_IsReportedInEveryResponse(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	var last wire.AttemptsReply
	for k := range 10 {
		if last.Stuck != nil {
			t.Fatalf("stuck after %d answers", k)
		}
		_, last = o.attempt("ann", fmt.Sprint(k), "s1", false)
	}
	var class wire.StandingsReply
	if _, text, _ := o.send("/v1/students/standing", `{"students":["ann"]}`); json.Unmarshal([]byte(text), &class) != nil {
		t.Fatal(text)
	}
	next := o.next("ann", `{"skills":["s1","s2"],"max_consecutive":20}`)
	for name, got := range map[string][]string{
		"attempt": last.Stuck, "view": readAs[wire.StudentView](t, o, "/v1/students/ann").Stuck, "class": class.Students[0].Stuck, "next": next.Stuck,
	} {
		if !slices.Equal(got, []string{"s1"}) {
			t.Errorf("%s: got %v, want s1", name, got)
		}
	}
	if next.Next.Skill != "s2" || !strings.Contains(next.Reason, "stuck on skill s1") {
		t.Errorf("got %+v, want another skill, and the reason", next)
	}
	if got := readAs[wire.StudentView](t, o, "/v1/students/ann?skill=s2").Stuck; got != nil {
		t.Errorf("with another skill selected: got %v, want none", got)
	}
}

func TestNext_OffersASkillThatTheModelCannotPredict(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	if r := o.next("ann", `{"skills":["odd","s1"]}`); r.Next.Skill != "odd" || r.Next.P <= 0 || !slices.Equal(r.Unknown, []string{"odd"}) {
		t.Errorf("got %+v, want the unknown skill with a probability", r)
	}
}

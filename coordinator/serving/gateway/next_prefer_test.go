package gateway

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
)

func TestNext_LimitsConsecutiveQuestionsOnOneSkill(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	ask := func(student, body string) string {
		status, text, _ := o.send("/v1/students/"+student+"/next", body)
		var r wire.NextReply
		if err := json.Unmarshal([]byte(text), &r); err != nil || status != http.StatusOK || r.Next == nil {
			t.Fatalf("%s: %d %s", body, status, text)
		}
		return r.Next.Skill
	}
	// Each student answers only s1. Without a limit, some of them would be asked s1 again.
	stays := map[string]bool{}
	const both, long, short, alone = `{"skills":["s1","s2"]}`, `{"skills":["s1","s2"],"max_consecutive":7}`,
		`{"skills":["s1","s2"],"max_consecutive":2}`, `{"skills":["s1","s2"],"after":{"s2":["odd"]}}`
	for s := range 8 {
		student := fmt.Sprint("student", s)
		for n := 1; n <= 7; n++ {
			o.attempt(student, fmt.Sprint(n), "s1", s%2 == 0)
			for body, limit := range map[string]int{both: 5, long: 7, short: 2} {
				if got := ask(student, body); got == "s1" && n >= limit {
					t.Errorf("%s after %d answers on s1: got s1, want s2", body, n)
				} else if got == "s1" && n == limit-1 {
					stays[body] = true
				}
			}
			if got := ask(student, alone); got != "s1" {
				t.Errorf("with no other skill to ask: got %s, want s1", got)
			}
		}
	}
	if len(stays) != 3 {
		t.Errorf("s1 was asked just below the limit only for %v, want all three requests", stays)
	}
	if status, text, _ := o.send("/v1/students/ann/next", `{"skills":["s1"],"max_consecutive":-1}`); status != http.StatusBadRequest {
		t.Errorf("a negative limit: got %d %s, want 400", status, text)
	}
}

func TestNext_PrefersSkillsThatAreNotMastered(t *testing.T) {
	t.Parallel()
	shown := map[string]wire.Mastery{
		"yes": {P: 0.7, Status: wire.StatusLearned}, "high": {P: 0.9, Status: wire.StatusLearning},
		"early": {P: 0.9, Status: wire.StatusDue}, "unpromised": {P: 0.9},
	}
	for _, c := range []struct {
		body, overused string // in each body, the first question is the nearest to the target
		want           string
	}{
		{`{"skills":["yes","high"]}`, "", "high"},
		{`{"items":[{"item":"a","skill":"yes"},{"item":"b","skill":"high"}]}`, "", "high"},
		{`{"skills":["yes","unmet"]}`, "", "unmet"},
		{`{"skills":["early","high"]}`, "", "early"},
		{`{"skills":["unpromised","high"]}`, "", "high"},
		{`{"skills":["yes","unpromised"]}`, "", "yes"},
		{`{"skills":["high","yes"],"mastered":0.8}`, "", "yes"},
		{`{"skills":["high","yes"],"mastered":0.95}`, "", "high"},
		{`{"skills":["high","yes"]}`, "high", "yes"},
		{`{"skills":["yes","high"],"at":"2999-01-01"}`, "", "yes"},
	} {
		answers := []string{"yes=111", "high=111", "unpromised=111"}
		if c.overused != "" {
			answers = append(answers, c.overused+"=11111")
		}
		query := targetQuery(t, c.body)
		r := query.Choose("ann", studentWith(answers...), advice.Predictions{P: []float64{0.75, 0.95}, Masteries: shown}, time.Time{})
		if r.Next.Skill != c.want || len(query.Masteries()) != 2 {
			t.Errorf("%+v: got %s, with the masteries of %v", c, r.Next.Skill, query.Masteries())
		}
	}
}

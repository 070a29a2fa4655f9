package gateway

import (
	"net/http/httptest"
	"strings"
	"testing"

	"cohort/coordinator/student/mastery"
	"cohort/coordinator/wire"
)

// withEvidence sets the evidence of a choice. answers has a string per skill, in which 1 is a correct answer and 0 a
// wrong answer.
func withEvidence(c *chooser, answers map[string]string) {
	c.evidence = map[string]*mastery.Evidence{}
	for skill, all := range answers {
		c.evidence[skill] = &mastery.Evidence{}
		for _, a := range all {
			c.evidence[skill].Add(a == '1')
		}
	}
}

// The model's mastery status decides whether a prerequisite is met. If the request sets a threshold or the model
// reports no status, the mastery level decides instead, and the student must also have enough correct answers.
func TestPrerequisites_RequireLearnedStatusOrEnoughCorrectAnswers(t *testing.T) {
	t.Parallel()
	shown := map[string]wire.Mastery{
		"low": {P: 0.7, Status: wire.StatusLearned}, "rusty": {P: 0.9, Status: wire.StatusDue}, "high": {P: 0.9, Status: wire.StatusLearning},
		"easy": {P: 0.9, Status: wire.StatusLearning},
	}
	for _, c := range []struct{ need, more, reason string }{ // reason is empty if the skill should not be blocked
		{"low", "", ""},
		{"rusty", "", ""},
		{"high", "", "is blocked until high is mastered: not yet."},
		{"low", `,"mastered":0.8`, "0.70, and 0.80 is required"},
		{"high", `,"mastered":0.8`, ""},
		{"easy", `,"mastered":0.8`, "too few correct answers"},
		{"without status", "", ""},
		{"guessed", "", "too few correct answers"},
		{"never met", "", "too few correct answers"},
	} {
		body := `{"skills":["new"],"after":{"new":["` + c.need + `"]}` + c.more + `}`
		q, err := parseNext(httptest.NewRequestWithContext(t.Context(), "POST", "/", strings.NewReader(body)))
		if err != nil {
			t.Fatal(err)
		}
		choice := nearestChoice(q)
		withEvidence(choice, map[string]string{"low": "111", "high": "111", "easy": "0", "without status": "0111", "guessed": "01001101"})
		r := choice.choose([]float64{0.75, 0.81}, shown)
		if reason := reasonOf(&r, choice, false); (r.Next != nil) != (c.reason == "") || !strings.Contains(reason, c.reason) {
			t.Errorf("%s: got %q, want %q", body, reason, c.reason)
		}
	}
}

package gateway

import (
	"strings"
	"testing"
	"time"

	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
)

// The model's mastery status decides whether a prerequisite that is not done is met. If the request sets a threshold or the model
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
		student := studentWith("low=011", "high=011", "easy=0", "without status=011", "guessed=01001101")
		r := targetQuery(t, body).Choose("ann", student, advice.Predictions{P: []float64{0.75, 0.81}, Masteries: shown}, time.Time{})
		if reason := r.Reason; (r.Next != nil) != (c.reason == "") || !strings.Contains(reason, c.reason) {
			t.Errorf("%s: got %q, want %q", body, reason, c.reason)
		}
	}
}

package evaluate

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"cohort/dataplane"
	"cohort/dkt/checkpoint"
)

// twoUnits returns a log whose first two days are on the skill "first". The other 18 days are on the skill "second".
func twoUnits(students int) []dataplane.Event {
	events := timedLog(students, byAbility)
	for k := range events {
		events[k].Skill = "second"
		if events[k].Time <= logStart+2*logDay {
			events[k].Skill = "first"
		}
	}
	return events
}

func (run timedRun) trainAnswers(t *testing.T) int {
	t.Helper()
	var result struct {
		Answers int `json:"train_answers"`
	}
	if err := json.Unmarshal(run["train"].Result, &result); err != nil {
		t.Fatal(err)
	}
	return result.Answers
}

func TestTrainingWindow_LimitsOnlyTheTraining(t *testing.T) {
	t.Parallel()
	for _, lines := range []string{rektModel + "split: {seed: 1", dktModel + "split: {seed: 1", rektModel + "split: {by: time, test: 2d, valid: 0.2"} {
		r := newRound(t, 1, nil)
		whole := runTimed(r, twoUnits(200), lines+"}\n", nil)
		recent := runTimed(r, twoUnits(200), lines+", train_window: 6d}\n", whole)

		predicted := 38 // per student: all answers but the first of each sequence
		if strings.Contains(lines, "by: time") {
			predicted -= 4
		}
		students := whole.trainAnswers(t) / predicted
		if got, want := recent.trainAnswers(t), students*(12+3); got != want {
			t.Errorf("%q: got %d training answers, want %d: six days and the first unit", lines, got, want)
		}
		got, want := recent["evaluate"].Evaluation, whole["evaluate"].Evaluation
		if got.Dataset != want.Dataset || got.Of.Answers != want.Of.Answers || got.LostHistory != nil {
			t.Errorf("%q: got %+v, want the dataset and the test answers of %+v", lines, got, want)
		}
		_, m, err := checkpoint.LoadWeights(t.Context(), r.blobs, recent.weights())
		if err != nil || !slices.Contains(m.Skills, "first") || len(m.UntrainedSkills) > 0 {
			t.Errorf("%q: got the skills %q (untrained: %v), %v; want the first unit trained", lines, m.Skills, m.UntrainedSkills, err)
		}
	}
}

func TestTrainingWindow_WarnsOfALogWithoutDates(t *testing.T) {
	t.Parallel()
	events := twoUnits(30)
	for k := range events {
		events[k].Time = int64(k)
	}
	run := runTimed(newRound(t, 1, nil), events, rektModel+"split: {train_window: 1d}\n", nil)
	if got := string(run["evaluate"].Result); !strings.Contains(got, "split.train_window has no effect") {
		t.Errorf("got %s, want a warning", got)
	}
}

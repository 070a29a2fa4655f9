package evaluate

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/dataplane"
)

func evaluateLog(t *testing.T, events []dataplane.Event, lines string) (got testResult) {
	t.Helper()
	if err := json.Unmarshal(runTimed(newRound(t, 1, nil), events, lines, nil)["evaluate"].Result, &got); err != nil {
		t.Fatal(err)
	}
	return got
}

func TestTimeSplit_WarnsOfAMisleadingTestSet(t *testing.T) {
	t.Parallel()
	const students, each = 40, 40
	for name, c := range map[string]struct {
		test, want string
		change     func(e *dataplane.Event, student, k int64)
	}{
		"dates":                {"7d", "", func(*dataplane.Event, int64, int64) {}},
		"global order":         {"0.2", "", func(e *dataplane.Event, s, k int64) { e.Time = k*students + s }},
		"sorted by student":    {"0.2", "sorted by student", func(e *dataplane.Event, s, k int64) { e.Time = s*each + k }},
		"sorted by skill":      {"0.2", "sorted by skill", func(e *dataplane.Event, s, k int64) { e.Time, e.Skill = k*students+s, fmt.Sprint(k/8) }},
		"position per student": {"0.2", "begin at the same time", func(e *dataplane.Event, _, k int64) { e.Time = k }},
		"new class":            {"21d", "no earlier answers", func(e *dataplane.Event, s, _ int64) { e.Time += s / 30 * 60 * logDay }},
		"holiday":              {"7d", "too small", func(e *dataplane.Event, _, k int64) { e.Time += k / (each - 1) * 30 * logDay }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			events := timedLog(students, byAbility)
			for k := range events {
				c.change(&events[k], int64(k/each), int64(k%each))
			}
			got := strings.Join(evaluateLog(t, events, "model: {kind: rekt}\nsplit: {by: time, valid: 0.2, test: "+c.test+"}\n").Warnings, "\n")
			if !strings.Contains(got, c.want) || c.want == "" && got != "" {
				t.Errorf("got the warnings %q, want %q", got, c.want)
			}
		})
	}
}

func TestTimeSplit_DateStartsTheTestPeriod(t *testing.T) {
	t.Parallel()
	date := time.UnixMicro(logCut).UTC().Format(time.DateOnly)
	got := evaluateLog(t, timedLog(30, byAbility), "model: {kind: rekt}\nsplit: {by: time, valid: 0.2, test: "+date+"}\n")
	if got.Cut.At != logCut-1 || got.Test.Answers != 30*15 {
		t.Errorf("got the cut %+v and %d test answers, want %d answers from %s on", got.Cut, got.Test.Answers, 30*15, date)
	}
}

func TestEvaluate_WeakModelNamesTheChangedSettings(t *testing.T) {
	t.Parallel()
	events := timedLog(30, byAbility)
	for k := range events {
		events[k].Correct = events[k].Item[len(events[k].Item)-1]%2 == 0 // the outcome depends only on the item, which dkt does not read
	}
	got := evaluateLog(t, events, "model: {embed: 8, hidden: 8}\n")
	if !slices.Contains(got.ChangedSettings, "train.lr: 0.01") {
		t.Errorf("got %q with AUC %.3f (logistic %.3f), want train.lr", got.ChangedSettings, got.Test.AUC, got.Baselines["logistic"].AUC)
	}
}

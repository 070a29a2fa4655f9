package extract

import (
	"testing"
	"time"

	"cohort/dataplane"
)

func TestLoggedAnswers_CoverOnlyWhatTheLogHas(t *testing.T) {
	t.Parallel()
	answer := func(id string, month time.Month, correct bool) dataplane.Event {
		return dataplane.Event{Student: "ann", ID: id, Skill: "s", Correct: correct, Time: time.Date(2025, month, 1, 0, 0, 0, 0, time.UTC).UnixMicro()}
	}
	logged := newLoggedAnswers()
	for _, e := range []dataplane.Event{
		answer("first", time.September, true),
		answer("backdated", time.February, true),
		answer("corrected", time.October, true),
		answer("corrected", time.October, false),
	} {
		if err := logged.add(e); err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct {
		exported dataplane.Event
		covered  bool
	}{
		"after the first attempt":        {answer("other", time.October, true), true},
		"after a backdated attempt":      {answer("other", time.March, true), false},
		"the same answer":                {answer("backdated", time.February, true), true},
		"another answer with a known ID": {answer("first", time.January, false), false},
		"corrected since the export":     {answer("corrected", time.January, true), true},
	} {
		if got := logged.covers(&c.exported); got != c.covered {
			t.Errorf("%s: covered = %t, want %t", name, got, c.covered)
		}
	}
}

package extract

import (
	"fmt"
	"strings"
	"testing"

	"cohort/dataplane"
)

func TestCopyCounts_WarnsOnlyOfUnmarkedCopies(t *testing.T) {
	t.Parallel()
	const date = 1_700_000_000_000_000
	for name, c := range map[string]struct {
		edit               func(k int, e *dataplane.Event)
		timesAreRows, want bool
	}{
		"copies":            {edit: func(int, *dataplane.Event) {}, want: true},
		"no items":          {edit: func(_ int, e *dataplane.Event) { e.Item = "" }, want: true},
		"large row numbers": {edit: func(_ int, e *dataplane.Event) { e.Time += date }, timesAreRows: true, want: true},
		"dates":             {edit: func(_ int, e *dataplane.Event) { e.Time += date }},
		"IDs":               {edit: func(k int, e *dataplane.Event) { e.ID = fmt.Sprint(k) }},
		"shared positions":  {edit: func(_ int, e *dataplane.Event) { e.Time /= 2 }},
		"retries":           {edit: func(_ int, e *dataplane.Event) { e.Skill = "s" }},
		"other items":       {edit: func(k int, e *dataplane.Event) { e.Item = fmt.Sprint(k) }},
		"steps":             {edit: func(k int, e *dataplane.Event) { e.Correct = k%3 == 0 }},
		"easy skills": {edit: func(_ int, e *dataplane.Event) {
			e.Item = ""
			e.Correct = true
		}},
		"unrelated skills": {edit: func(k int, e *dataplane.Event) {
			e.Item = ""
			e.Correct = k%5 < 3
		}},
	} {
		events := make([]dataplane.Event, 200)
		for k := range events {
			events[k] = dataplane.Event{Item: fmt.Sprint(k / 2), Skill: fmt.Sprint(k % 2), Correct: k%4 < 2, Time: int64(k)}
			c.edit(k, &events[k])
		}
		counts := newCopyCounts(c.timesAreRows)
		counts.addStudent(events)
		if got := counts.warnings() != nil; got != c.want {
			t.Errorf("%s: warns = %t, want %t", name, got, c.want)
		}
	}
}

func TestExtract_WarnsOfAnswersRepeatedForEachSkill(t *testing.T) {
	t.Parallel()
	text := "user,problem,skill,correct,time\n"
	for k := range 40 {
		text += fmt.Sprintf("u%d,p%d,s%d,%d,%d\n", k/20, k/2, k%2, k/2%2, k+1)
	}
	s := lakeSettings(t, importSettings().Columns)
	writeLakeFile(t, s, 0, text)
	r, _, err := newStageRunner(t).extractDir(s, "", "", "")
	if got := joinedWarnings(t, r, err); !strings.Contains(got, "about 50 % of the entries repeat") {
		t.Errorf("got warnings %q, want a warning about half of the entries", got)
	}
}

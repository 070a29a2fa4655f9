package quality_test

import (
	"strings"
	"testing"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/quality"
)

func countEvents(all []history) (n int64) {
	for _, h := range all {
		n += int64(len(h))
	}
	return n
}

// mapEvents replaces each event of a log with the events that change returns. k is the event's index in its history.
func mapEvents(all []history, change func(k int, e dataplane.Event) history) (out []history) {
	for _, h := range all {
		var changed history
		for k, e := range h {
			changed = append(changed, change(k, e)...)
		}
		out = append(out, changed)
	}
	return out
}

func withTwoSkills(all []history) []history {
	return mapEvents(all, func(_ int, e dataplane.Event) history {
		second := e
		second.Skill += "b"
		return history{e, second}
	})
}

func TestDrift_StopsOnlyFullExportsThatHaveLostAnswers(t *testing.T) {
	all := class(40, 0, 0)
	at := night(19)
	accepted := export(all, at, everything)
	rows := countEvents(accepted) // 6,000
	twoSkills := withTwoSkills(accepted)
	numberedBy := func(step int) []history {
		return mapEvents(accepted, func(k int, e dataplane.Event) history {
			e.Time = int64(step * k)
			return history{e}
		})
	}
	for name, c := range map[string]struct {
		accepted, now []history
		before, rows  int64
		from          time.Time
		wantStop      bool
	}{
		"a tenth of the students are gone": {accepted: accepted, now: accepted[4:], before: rows, rows: rows * 36 / 40},
		"over a tenth are gone":            {accepted: accepted, now: accepted[5:], before: rows, rows: rows * 35 / 40, wantStop: true},
		"the oldest days are gone":         {accepted: accepted, now: export(all, at, 12), before: rows, rows: 4000, wantStop: true},
		"the last day is gone":             {accepted: accepted, now: until(all, night(18)), before: rows, rows: rows - 200, wantStop: true},
		"few rows and the last day":        {accepted: accepted, now: until(all, night(18)), before: rows, rows: rows - 199},
		"a filter drops students":          {accepted: accepted, now: accepted[20:], before: rows, rows: rows},
		"logins are no longer exported":    {accepted: accepted, now: accepted, before: 2 * rows, rows: rows},
		"rows of second skills are gone":   {accepted: twoSkills, now: accepted, before: 2 * rows, rows: rows},
		"row numbers have shifted":         {accepted: numberedBy(2), now: numberedBy(1), before: 2 * rows, rows: rows},
		"old rows leave a moving window":   {accepted: accepted, now: export(all, at, 12), before: rows, rows: 4000, from: night(7)},
		"the source is not a full export":  {accepted: accepted, now: accepted[20:]},
	} {
		t.Run(name, func(t *testing.T) {
			in := against(c.accepted, at)
			in.Export = quality.ExportSize{Before: c.before, Now: c.rows}
			if !c.from.IsZero() {
				in.Bounds.From = c.from.UnixMicro()
			}
			r, _ := checkAgainst(t, in, c.now)
			if got := strings.Contains(r.Failure, "may be unfinished"); got != c.wantStop {
				t.Errorf("stopped = %t, want %t; failure: %q", got, c.wantStop, r.Failure)
			}
		})
	}
}

package quality_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"cohort/dataplane"
)

// withDatesOnly returns a log whose times are cut to midnight. Its events get IDs, which keep retries apart.
func withDatesOnly(all []history) []history {
	return mapEvents(all, func(k int, e dataplane.Event) history {
		e.Time -= e.Time % (24 * time.Hour).Microseconds()
		e.ID = strconv.Itoa(k)
		return history{e}
	})
}

// prefixes returns the first events of each history in all, scale times as many as the same student has in lengths.
func prefixes(all, lengths []history, scale int) (out []history) {
	for _, h := range all {
		if k := slices.IndexFunc(lengths, func(o history) bool { return o[0].Student == h[0].Student }); k >= 0 {
			out = append(out, h[:scale*len(lengths[k])])
		}
	}
	return out
}

// reloaded returns a log in which the events before a time occur twice, with different IDs.
func reloaded(all []history, before time.Time) []history {
	return mapEvents(all, func(k int, e dataplane.Event) history {
		e.ID = strconv.Itoa(k)
		if e.Time >= before.UnixMicro() {
			return history{e}
		}
		again := e
		again.ID += "b"
		return history{e, again}
	})
}

func TestDrift_StopsOnlyIfMostAddedEventsAreCopies(t *testing.T) {
	all := class(40, 0, 0) // 400 answers on each day from Monday to Friday
	upTo := func(day int) []history { return export(all, night(day), everything) }
	dates := withDatesOnly(mapEvents(all, func(_ int, e dataplane.Event) history {
		e.Item = ""
		return history{e}
	}))
	fourDays := prefixes(dates, upTo(4), 1)
	duringDay := func(minutes time.Duration) []history {
		return prefixes(dates, until(all, night(3).Add(6*time.Hour+minutes*time.Minute)), 1)
	}
	withoutEndsOfDays := mapEvents(dates, func(k int, e dataplane.Event) history {
		if k%10 >= 7 {
			return nil
		}
		return history{e}
	})
	for name, c := range map[string]struct {
		accepted, now []history
		wantStop      bool
	}{
		"everything is loaded again":       {upTo(3), reloaded(upTo(4), night(3)), true},
		"in a moving window":               {upTo(4), export(reloaded(upTo(5), night(4)), night(5), 3), true},
		"with dates only":                  {withDatesOnly(upTo(3)), withDatesOnly(reloaded(upTo(3), night(3))), true},
		"200 copies":                       {upTo(3)[:20], reloaded(upTo(3)[:20], night(1)), true},
		"190 copies":                       {upTo(3)[:19], reloaded(upTo(3)[:19], night(1)), false},
		"half are copies":                  {upTo(3), reloaded(upTo(4), night(1)), false},
		"only the IDs are new":             {upTo(3), reloaded(upTo(4), night(0)), false},
		"accepted copies stay":             {reloaded(upTo(3), night(3)), reloaded(upTo(4), night(3)), false},
		"a day without times is continued": {duringDay(2), duringDay(10), false},
		"days without times get late rows": {withoutEndsOfDays, dates, false},
		"a day without times is regraded":  {fourDays, corrupt(fourDays, night(0), night(3), markRight), false},
	} {
		t.Run(name, func(t *testing.T) {
			r := compare(t, c.accepted, c.now, night(5))
			if got := strings.Contains(r.Failure, "are copies of accepted events"); got != c.wantStop {
				t.Errorf("stopped = %t, want %t; failure: %q", got, c.wantStop, r.Failure)
			}
		})
	}
}

func markRight(e *dataplane.Event) { e.Correct = true }

func TestDrift_CountsOnlyLateEventsAfterAFailedRun(t *testing.T) {
	all := class(40, 0, 0)
	for _, followsFailure := range []bool{false, true} {
		in := against(export(all, night(1), everything), night(5))
		in.FollowsFailure = followsFailure
		r, _ := checkAgainst(t, in, reloaded(export(all, night(5), everything), night(1)))
		if r.OK == followsFailure {
			t.Errorf("FollowsFailure = %t: passed = %t, want %t", followsFailure, r.OK, !followsFailure)
		}
	}
}

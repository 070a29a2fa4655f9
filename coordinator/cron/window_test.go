package cron_test

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"cohort/coordinator/cron"
)

func TestDaysBefore_FollowsWallClock(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, line, zone, at string
		days                 int
		want                 string
	}{
		{"a-week-of-169-hours", "0 3 * * 1", "Europe/Berlin", "2026-10-26T02:00:00Z", 7, "2026-10-19T01:00:00Z"},
		{"a-week-of-167-hours", "0 3 * * 1", "Europe/Berlin", "2026-03-30T01:00:00Z", 7, "2026-03-23T02:00:00Z"},
		{"from-the-end-of-the-jump", "30 2 * * *", "Europe/Berlin", "2026-03-29T01:00:00Z", 1, "2026-03-28T01:30:00Z"},
		{"to-the-end-of-the-jump", "30 2 * * *", "Europe/Berlin", "2026-03-30T00:30:00Z", 1, "2026-03-29T01:00:00Z"},
		{"to-the-first-of-two", "30 2 * * *", "Europe/Berlin", "2026-10-26T01:30:00Z", 1, "2026-10-25T00:30:00Z"},
		{"no-line", "", "", "2026-10-26T01:30:00Z", 30, "2026-09-26T01:30:00Z"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			at, err := cron.Moment(c.at, time.UTC)
			if err != nil {
				t.Fatal(err)
			}
			l := cron.Line{}
			if c.line != "" {
				l = line(t, c.line, c.zone)
			}
			if got := time.UnixMilli(l.DaysBefore(at, c.days)).UTC().Format(time.RFC3339); got != c.want {
				t.Errorf("%d days before %s is %s, want %s", c.days, c.at, got, c.want)
			}
		})
	}
}

// The data windows of daily and weekly runs have no gaps and no overlaps.
func TestDaysBefore_LeavesNoGapsOrOverlapsBetweenWindows(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		days := rapid.SampledFrom([]int{1, 7}).Draw(t, "days")
		text := rapid.SampledFrom([]string{"0 0", "30 0", "30 1", "0 2", "30 2", "59 2", "0 3", "30 23"}).Draw(t, "time") + " * * "
		if days == 1 {
			text += "*"
		} else {
			text += "0"
		}
		l := line(t, text, rapid.SampledFrom(zones()).Draw(t, "zone"))
		at := l.Next(time.Date(rapid.IntRange(2015, 2037).Draw(t, "year"), 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli())
		for range 400 / days {
			next := l.Next(at)
			if from := l.DaysBefore(next, days); from != at {
				t.Fatalf("%s: the window of %v begins at %v, the run before was for %v", text, time.UnixMilli(next).UTC(), time.UnixMilli(from).UTC(), time.UnixMilli(at).UTC())
			}
			at = next
		}
	})
}

func TestLosesTime_DetectsDaylightSavingGaps(t *testing.T) {
	t.Parallel()
	after := time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	for _, c := range []struct {
		line, zone string
		hours      int
		loses      bool
	}{
		{"0 3 * * 1", "Europe/Berlin", 168, true},
		{"0 3 * * 1", "UTC", 168, false},
		{"0 3 * * 1", "Asia/Kolkata", 168, false},
		{"0 3 * * 1", "Europe/Berlin", 672, false}, // the window also covers the previous weeks
		{"0 3 * * 1", "Europe/Berlin", 24, false},  // the window is meant to be shorter than the interval
		{"0 3 * * *", "Europe/Berlin", 24, true},
		{"0 0,12 * * *", "America/New_York", 12, true},
		{"0 * * * *", "Europe/Berlin", 1, false}, // follows elapsed time
	} {
		if got := line(t, c.line, c.zone).LosesTime(after, time.Duration(c.hours)*time.Hour); got != c.loses {
			t.Errorf("%s in %s, %d hours: %t", c.line, c.zone, c.hours, got)
		}
	}
}

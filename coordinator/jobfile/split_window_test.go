package jobfile_test

import (
	"strings"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
)

func TestTrainWindow_MustBeADuration(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]time.Duration{"1d": 24 * time.Hour, "2d": 48 * time.Hour, "36h": 36 * time.Hour, "0d": 0, "0.5": 0, "4w": 0, "run-2d": 0, "-1h": 0} {
		s, err := jobfile.ParseSpec("a.yaml", []byte("name: a\ndata: {events: a.csv}\nsplit: {train_window: "+value+"}\n"))
		if got := s.Split.TrainSpan(); got != want || (err != nil) != (want == 0) {
			t.Errorf("%s: got %v, %v; want %v", value, got, err, want)
		}
	}
}

func TestWarnings_ReportARangeThatShortensHistories(t *testing.T) {
	t.Parallel()
	for source, want := range map[string]bool{
		"{kind: lake, from: run-14d, lake: {url: /x}}":    true,
		"{kind: lake, from: 2020-01-01, lake: {url: /x}}": false,
		"{kind: attempts, from: run-14d}":                 false,
	} {
		got := jobfile.Warnings([]byte("name: a\nkind: pipeline\nmodel: {kind: rekt}\nregister: {model: m, promote: true}\nsource: "+source), time.Time{})
		if strings.Contains(strings.Join(got, "\n"), "split.train_window") != want {
			t.Errorf("%s: got %q, want a warning: %t", source, got, want)
		}
	}
}

func TestParseSpec_RejectsMinutesThatMeanMonths(t *testing.T) {
	t.Parallel()
	for line, isRejected := range map[string]bool{
		"split: {train_window: 6m}":                      true,
		"split: {train_window: 120m}":                    true,
		"schedule: {cron: '@daily', max_wait: 1m}":       true,
		"schedule: {cron: '0 3 29 2 *', max_wait: 3m}":   true,
		"schedule: {cron: '@daily', max_wait: 12h}":      false,
		"schedule: {cron: '@hourly', max_wait: 90m}":     false,
		"schedule: {cron: '* * * * *', max_wait: 1m}":    false,
		"schedule: {cron: '0,58 * * * *', max_wait: 4m}": false,
	} {
		_, err := jobfile.ParseSpec("a.yaml", []byte("name: a\ndata: {events: a.csv}\n"+line))
		if (err != nil) != isRejected || (isRejected && !strings.Contains(err.Error(), "minutes")) {
			t.Errorf("%s: got %v, want an error about minutes: %t", line, err, isRejected)
		}
	}
}

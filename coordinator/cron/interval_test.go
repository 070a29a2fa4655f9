package cron_test

import (
	"testing"
	"time"

	"cohort/coordinator/cron"
)

func TestLongestInterval_IncludesWeekendsAndHolidays(t *testing.T) {
	const day = 24 * time.Hour
	for expression, want := range map[string]time.Duration{
		"0 2 * * 1":        7 * day,
		"* * * * 1-5":      2*day + time.Minute,
		"0 2 * 1-6,9-12 *": 63 * day,
		"@monthly":         31 * day,
		"never":            0,
	} {
		if got := cron.LongestInterval(expression); got != want {
			t.Errorf("LongestInterval(%q) = %v, want %v", expression, got, want)
		}
	}
}

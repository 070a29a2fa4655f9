package duration_test

import (
	"testing"
	"time"

	"cohort/dataplane/support/duration"
)

func TestParse_AcceptsDays(t *testing.T) {
	for text, hours := range map[string]time.Duration{
		"0": 0, "0d": 0, "3h": 3, "7d": 168, "1.5d": 36, "1d12h": 36, "1d1h60m": 26, "-1d1h": -25, "+2d": 48, "106751d": 106751 * 24,
	} {
		if got, err := duration.Parse(text); err != nil || got != hours*time.Hour {
			t.Errorf("%q: got %v and error %v, want %v", text, got, err, hours*time.Hour)
		}
	}
}

func TestParse_RejectsMalformedAndOverflowingText(t *testing.T) {
	for _, text := range []string{"", "d", ".d", "7", "1w", "1d2", "1d-1h", "1d1d", "1h1d", "1 d", "1.2.3d", "7days", "106752d", "213504d", "106751d24h"} {
		if got, err := duration.Parse(text); err == nil {
			t.Errorf("%q: got %v, want an error", text, got)
		}
	}
}

// Feature level checks rely on HasDays to find every duration that the standard parser rejects.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{"1h30m", "2d", "-1.5d3s", "9999999d", "1d0", "1µs"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := duration.Parse(text)
		want, standardErr := time.ParseDuration(text)
		switch {
		case standardErr == nil && (err != nil || got != want):
			t.Errorf("%q: got %v and error %v, want %v", text, got, err, want)
		case err == nil && duration.HasDays(text) != (standardErr != nil):
			t.Errorf("%q: HasDays is %t, but the standard parser returns %v", text, duration.HasDays(text), standardErr)
		case got < 0 && text[0] != '-':
			t.Errorf("%q overflows to %v", text, got)
		}
	})
}

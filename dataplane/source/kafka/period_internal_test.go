package kafka

import (
	"testing"

	"cohort/dataplane/support/duration"
)

func TestFormatPeriod_UsesDaysAndOmitsEmptyUnits(t *testing.T) {
	t.Parallel()
	for _, want := range []string{"7d", "1d12h", "1h", "1h5s", "1m59.999s", "100ms", "0s"} {
		period, err := duration.Parse(want)
		if err != nil {
			t.Fatal(err)
		}
		if got := formatPeriod(period); got != want {
			t.Errorf("formatPeriod(%v) = %q, want %q", period, got, want)
		}
	}
}

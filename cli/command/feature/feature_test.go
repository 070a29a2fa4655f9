package feature

import "testing"

func TestTableCells_HaveRoundedNumbersAndDates(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ got, want string }{
		{formatFeature("first_time", 1.7e15), "2023-11-14T22:13:20Z"},
		{formatFeature("last_time", 52.0), "52"},
		{formatFeature("accuracy", 2.0/3), "0.6667"},
		{formatDifference(-5e6, true), "-5s"},
		{formatDifference(5e6, false), "+5000000"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}

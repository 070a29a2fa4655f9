package gateway

import (
	"strings"
	"testing"
	"time"
)

func TestParseDate_UsesTheGivenTimeZone(t *testing.T) {
	t.Parallel()
	now := time.Date(2027, 3, 1, 12, 30, 0, 5, time.UTC)
	for _, k := range []struct{ at, zone, want string }{
		{"", "", "2027-03-01T12:30:00Z"},
		{"2027-03-01", "", "2027-03-01T12:30:00Z"}, // today's date means the current time
		{"2027-06-14", "", "2027-06-14T00:00:00Z"},
		{"2027-06-14", "Europe/Berlin", "2027-06-14T00:00:00+02:00"},
		{"2027-03-02", "Asia/Tokyo", "2027-03-02T00:00:00+09:00"},
		{"2027-06-14T08:00:00+02:00", "", "2027-06-14T08:00:00+02:00"},
		{"2027-02-28", "", "in the past"},
		{"14.6.2027", "", "must be a date such as"},
		{"2027-06-14", "Berlin", "not a time zone"},
	} {
		at, err := parseDate(k.at, k.zone, now)
		got := at.Format(time.RFC3339)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, k.want) {
			t.Errorf("%q in %q: %s, want %s", k.at, k.zone, got, k.want)
		}
	}
}

package timeparse_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

func TestTime_ResolvesZoneNames(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ text, zone, want string }{
		{"2026/01/19 1:05:10 PM EST", "", "2026-01-19T18:05:10Z"},
		{"2026-01-19 13:05:10 Eastern Standard Time", "", "2026-01-19T18:05:10Z"},
		{"2026-01-19 13:05:10 Australian Eastern Daylight Time", "", "2026-01-19T02:05:10Z"},
		{"2026-01-19 13:05:10 PST", "Europe/Berlin", "2026-01-19T21:05:10Z"},
		{"2026-01-19 13:05:10 PST", "Asia/Manila", "2026-01-19T05:05:10Z"},
		{"19. Juli 2026 um 13:05 MESZ", "", "2026-07-19T11:05:00Z"},
		{"Mon Jan 19 13:05:10 CET 2026", "", "2026-01-19T12:05:10Z"},
		{"2026-07-19 13:05:10 ET", "", "2026-07-19T17:05:10Z"},
		{"2026-01-19 13:05:10 (EST)", "", "2026-01-19T18:05:10Z"},
		{"2026-01-19 13:05:10 GMT+1", "", "2026-01-19T12:05:10Z"},
		{"2026-01-19 13:05:10 UTC\u22125", "", "2026-01-19T18:05:10Z"},
		{"2026-01-19 13:05:10 (UTC+05:30)", "", "2026-01-19T07:35:10Z"},
		{"2026-01-19 10:05:10 America/New_York", "", "2026-01-19T15:05:10Z"},
		{"2026-01-19T13:05:10[Europe/Berlin]", "", "2026-01-19T12:05:10Z"},
		{"2026-01-19T13:05:10Z[UTC]", "Europe/Berlin", "2026-01-19T13:05:10Z"},
		{"2026-01-19 1:05:10 PM +0530 IST", "", "2026-01-19T07:35:10Z"},
		{"Mon Jan 19 2026 13:05:10 GMT+0100 (Central European Standard Time)", "", "2026-01-19T12:05:10Z"},
		{"Mon Jan 19 2026 13:05:10 GMT+0300 (GMT+03:00)", "", "2026-01-19T10:05:10Z"},
		{"2026-11-01 01:30:00 CDT", "America/Chicago", "2026-11-01T06:30:00Z"}, // this hour occurs twice, because daylight saving time ends
		{"2026-11-01 01:30:00 CST", "America/Chicago", "2026-11-01T07:30:00Z"},
		{"2026-01-19 13:05:10 CST", "Asia/Shanghai", "2026-01-19T05:05:10Z"},
		{"2026-07-19 13:05:10 IST", "Europe/Dublin", "2026-07-19T12:05:10Z"},
		{"2026-07-19 13:05:10 IST", "Asia/Kolkata", "2026-07-19T07:35:10Z"},
		{"2026-07-19 13:05:10 BST", "Asia/Dhaka", "2026-07-19T07:05:10Z"},
		{"2026-07-19 13:05:10 BST", "", ""},
		{"2026-01-19 13:05:10 IST", "Europe/Berlin", ""},
		{"2026-01-19 13:05:10 CST", "America/New_York", ""},
		{"2026-01-19 13:05:10 XYZ", "", ""},
		{"2026-01-19 13:05:10 [Local]", "", ""},
		{"2026-01-19 13:05:10 Europe/Nowhere", "", ""},
	} {
		if got := tabletest.MapTime(tabletest.TimeMapper(c.zone, ""), c.text); got != c.want {
			t.Errorf("%q in %q: got %q, want %q", c.text, c.zone, got, c.want)
		}
	}
}

func TestMapper_ReadsKolibriTimesAsUTC(t *testing.T) {
	t.Parallel()
	f := tabletest.TextFile("log", "user,skill,ok,at\nann,k,1,2026-02-03 09:00:00.250000(Africa/Nairobi)\nann,k,1,2026-02-03 09:00:00 (Africa/Nairobi)\n"+
		"ann,k,1,2026-02-03T09:00:00+01:00[Europe/Paris]\nann,k,1,2026-02-03T09:00:00[Europe/Paris]\nann,k,1,2026-02-03T09:00:00Z[Europe/Paris]\n")
	columns := tabletest.ColumnsOf("user", "", "skill", "ok", "at")
	columns.TimeZone = "Asia/Tokyo"
	for rules, want := range map[schema.Rules]string{schema.IdentityRules: "09:00 06:00 08:00 08:00 09:00", schema.CheckedRules: "06:00 06:00 08:00 08:00 09:00"} {
		answers, err := tabletest.ScanAnswers(t, f, columns, func(m *table.Mapper) { m.Rules = rules })
		if d := cmp.Diff(want, strings.ReplaceAll(strings.Join(answers, " "), "ann||k|true|2026-02-03 ", "")); d != "" || err != nil {
			t.Errorf("rules %d: %v %s", rules, err, d)
		}
	}
}

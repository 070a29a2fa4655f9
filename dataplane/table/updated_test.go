package table_test

import (
	"fmt"
	"strings"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/table"
)

func logWithRevisions(time string, revisions []string) string {
	var text strings.Builder
	text.WriteString("id,user,item,skill,grade,time,updated\n")
	for _, revision := range revisions {
		fmt.Fprintf(&text, "7,ann,q,s,1,%s,%q\n", time, revision)
	}
	return text.String()
}

func TestUpdated_AcceptsEveryFormOfTime(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		time      string
		ascending []string
	}{
		"month first":            {"1767225600", []string{"11/25/2026", "12/1/2026 10:00", "1/2/2027 9:00"}},
		"day first":              {"1767225600", []string{"1/11/2026", "25/11/2026", "1/12/2026 10:00"}},
		"order of the times":     {"11/25/2026", []string{"11/12/2026", "12/1/2026 10:00"}},
		"fractions of seconds":   {"1767225600", []string{"1767225600", "1767225600.25", "1767225600.5", "1767225601"}},
		"fractions of millis":    {"1767225600", []string{"1767225600000.5", "1767225600001", "1767225600001.5"}},
		"fractions of micros":    {"1767225600", []string{"1767225600000000.5", "1767225600000001", "1767225600000002.5"}},
		"exponents":              {"1767225600", []string{"1767225600", "1.767225601e9", "1767225602"}},
		"spreadsheet dates":      {"1767225600", []string{"46023.5", "46024", "46024.25"}},
		"decimal commas":         {"1767225600", []string{"46023,5", "46024", "46024,25"}},
		"compact dates":          {"1767225600", []string{"20261125100000", "20261201090000"}},
		"names of month or zone": {"1767225600", []string{"25 Nov 2026 10:00", "2026-11-25 06:00 EST", "2026-11-25T12:00:00Z"}},
	} {
		t.Run(name, func(t *testing.T) {
			var got []dataplane.Event
			r := newRecordReader(&got, table.Bounds{})
			if err := scanRecords(t, r, logWithRevisions(c.time, c.ascending)); err != nil {
				t.Fatal(err)
			}
			if len(got) != len(c.ascending) {
				t.Fatalf("got %d events, want %d; the first error is %v", len(got), len(c.ascending), r.FirstReject())
			}
			for k := 1; k < len(got); k++ {
				if got[k].Updated <= got[k-1].Updated {
					t.Errorf("%s gives %d, want more than %d", c.ascending[k], got[k].Updated, got[k-1].Updated)
				}
			}
		})
	}
}

func TestUpdated_RefusesDatesWithTwoMeanings(t *testing.T) {
	t.Parallel()
	r := newRecordReader(new([]dataplane.Event), table.Bounds{})
	err := scanRecords(t, r, logWithRevisions("1767225600", []string{"12/1/2026", "1/12/2026"}))
	if err == nil || !strings.Contains(err.Error(), "data.columns.time_format") {
		t.Errorf("error = %v, want advice on data.columns.time_format", err)
	}
}

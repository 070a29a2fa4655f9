package table_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

func TestTime_DetectsDateOrderInTimesWithZoneNames(t *testing.T) {
	t.Parallel()
	events, _, err := tabletest.ReadText(t, tabletest.Header+"1,u,i,k,1,01/02/2026 10:00 EST\n2,u,i,k,1,01/13/2026 10:00 EST\n", tabletest.Columns())
	if want := time.Date(2026, 1, 2, 15, 0, 0, 0, time.UTC).UnixMicro(); err != nil || events[0].Time != want {
		t.Errorf("got %+v, %v; want the time %d", events, err, want)
	}
}

func TestTime_ConvertsOtherEpochsAndWarnsOfImplausibleDates(t *testing.T) {
	t.Parallel()
	const want, ticks, apple = "2026-03-16T09:00:00Z", "639092484000000000", "795344400.25"
	now := time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct{ text, unit, zone, want, advice string }{
		{ticks, "", "", want, ""},
		{ticks, "ticks", "Europe/Berlin", "2026-03-16T08:00:00Z", ""},
		{ticks, "ns", "", "1990-04-02T21:41:24Z", "ticks"},
		{"134181252000000000", "", "Europe/Berlin", want, ""},
		{"1773651600000000000", "", "", want, ""},
		{apple, "s since 2001-01-01", "", want, ""},
		{apple, "", "", "1995-03-16T09:00:00Z", "s since 2001-01-01"},
		{apple, "s since 1970-01-01", "", "1995-03-16T09:00:00Z", ""},
		{"3982640400", "", "", "2096-03-15T09:00:00Z", "s since 1900-01-01"},
		{"17", "", "", "1970-01-01T00:00:17Z", ""},
	} {
		m := tabletest.TimeMapper(c.zone, c.unit)
		got, warning := tabletest.MapTime(m, c.text), m.EpochWarning(now)
		if got != c.want || (warning == "") != (c.advice == "") || !strings.Contains(warning, c.advice) {
			t.Errorf("%s in %q: got %s and warning %q, want %s and advice %q", c.text, c.unit, got, warning, c.want, c.advice)
		}
	}
}

func TestTime_KeepsOldBehaviourBelowFeatureLevel18(t *testing.T) {
	t.Parallel()
	m := tabletest.TimeMapper("", "")
	m.Rules = schema.TimeRules
	got := fmt.Sprintf("%q %q", tabletest.MapTime(m, "639092484000000000"), tabletest.MapTime(m, "2026-01-19 13:05:10 EST"))
	if want := `"1990-04-02T21:41:24Z" ""`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// An unknown month name stops the read instead of only rejecting the row. In an unsupported language, some month names
// happen to be recognised, so rejecting the other rows would silently lose whole months.
func TestScanFile_StopsAtUnknownMonthName(t *testing.T) {
	t.Parallel()
	scan := func(text string, earlier bool) (kept int, rejected []lake.Reject, err error) {
		m := table.NewMapper(tabletest.Columns(), mask.New(nil), table.Bounds{})
		if earlier {
			m.Rules = schema.FormRules
		}
		f := tabletest.TextFile("log.csv", tabletest.Header+text)
		if earlier {
			f.Rules = schema.FormRules
		}
		return kept, rejected, table.ScanFile(t.Context(), f, &table.Reader{
			Mapper: m, Emit: func(dataplane.Event) error { kept++; return nil }, Reject: func(r lake.Reject) error { rejected = append(rejected, r); return nil },
		})
	}
	croatian := "1,u,i,k,1,4. Mart 2026\n2,u,i,k,1,4. svibnja 2026\n"
	_, _, err := scan(croatian, false)
	var fault *dataplane.InputError
	if !errors.As(err, &fault) || !strings.Contains(err.Error(), "row 3") || !strings.Contains(err.Error(), "month") || !strings.Contains(err.Error(), "svibnja") {
		t.Errorf("%v", err)
	}
	if _, rejected, err := scan(croatian, true); err != nil || len(rejected) != 2 {
		t.Errorf("below feature level 10: %+v, %v", rejected, err)
	}
	if _, rejected, err := scan("1,u,i,k,1,4 May 2026\n2,u,i,k,1,soon\n", false); err != nil || len(rejected) != 1 {
		t.Errorf("a value that is no date: %+v, %v", rejected, err)
	}
	if _, _, err := scan("1,u,i,k,1,01/02/2026\n2,u,i,k,1,13/02/2026\n3,u,i,k,1,02/13/2026\n", false); err == nil || !strings.Contains(err.Error(), "row 2") {
		t.Errorf("days and months in both orders: %v", err)
	}
}

package table_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

// timeLog reads a column of times in the zone Asia/Tokyo, which is 9 hours ahead of UTC.
type timeLog struct {
	*table.Reader
	got []string // the UTC time of each row, or "rejected"
}

func newTimeLog(rules schema.Rules, bounds table.Bounds) *timeLog {
	c := tabletest.ColumnsOf("user", "", "skill", "right", "at")
	c.TimeZone = "Asia/Tokyo"
	l := &timeLog{}
	l.Reader = &table.Reader{
		Mapper: table.NewMapper(c, mask.New(nil), bounds),
		Emit: func(e dataplane.Event) error {
			l.got = append(l.got, time.UnixMicro(e.Time).UTC().Format(time.DateTime))
			return nil
		},
		Reject: func(lake.Reject) error {
			l.got = append(l.got, "rejected")
			return nil
		},
	}
	l.Rules = rules
	return l
}

// fileOfTimes returns a CSV file with a row for each of the times, which are separated by spaces.
func fileOfTimes(times string) decode.File {
	return tabletest.TextFile("log.csv", "user,skill,right,at\nann,a,1,"+strings.Join(strings.Fields(times), "\nann,a,1,")+"\n")
}

func (l *timeLog) scan(t *testing.T, f decode.File) []string {
	t.Helper()
	f.Rules = l.Rules
	if err := table.ScanFile(t.Context(), f, l.Reader); err != nil {
		t.Fatal(err)
	}
	return l.got
}

func TestScanFile_InvalidTimesDoNotAffectOthers(t *testing.T) {
	t.Parallel()
	const noon, midnight = "2025-07-14 03:00:00", "2025-07-13 15:00:00"
	for valid, want := range map[string]string{
		"20250714120000": noon, "20250714120000.0": noon, "2.025071412e13": noon, "45852.5": noon,
		"202507141200": noon, "20250714120000250": noon, "20250714120000.25": noon,
		"20250714": midnight, "20250714.0": midnight,
	} {
		for _, invalid := range []string{"00000000000000", "0", "-1", "20250231120000", "20250231", "99999999", "soon", `"a"b`} {
			for place := range 3 {
				times := slices.Insert([]string{valid, valid}, place, invalid)
				got := newTimeLog(schema.NewestRules, table.Bounds{}).scan(t, fileOfTimes(strings.Join(times, " ")))
				if d := cmp.Diff(slices.Insert([]string{want, want}, place, "rejected"), got); d != "" {
					t.Errorf("%q: %s", times, d)
				}
			}
		}
	}
}

func TestScanFile_DecidesFormatOfNumericTimes(t *testing.T) {
	t.Parallel()
	const ordinal = "1970-08-23 09:11:54" // 20250714 seconds
	for name, c := range map[string]struct {
		times  string
		rules  schema.Rules
		bounds table.Bounds
		want   string // of the last row
	}{
		"Unix time is not shifted":    {times: "1752494400", want: "2025-07-14 12:00:00"},
		"after many placeholders":     {times: strings.Repeat("00000000 ", 1500) + "20250714", want: "2025-07-13 15:00:00"},
		"after negative placeholders": {times: strings.Repeat("-1 -999 ", 9) + "20250714", want: "2025-07-13 15:00:00"},
		"after limits of calendars":   {times: strings.Repeat("17530101 47121231 ", 9) + "20250714", want: "2025-07-13 15:00:00"},
		"serials of many years":       {times: "0 36000.5 41000.5 45852.5", want: "2025-07-14 03:00:00"},
		"serials with a reset clock":  {times: "7 36526 45850.5 45851.5 45852.5", want: "2025-07-14 03:00:00"},
		"after one written date":      {times: "2025-07-01 20250713 20250714", want: "2025-07-13 15:00:00"},
		"among written dates":         {times: "2025-07-01 2025-07-02 20250714120000", want: "rejected"},
		"among many invalid times":    {times: "1 2 3 20250714120000", want: "2025-07-14 03:00:00"},
		"with bounds":                 {times: "20250714", bounds: table.Bounds{From: 1}, want: "2025-07-13 15:00:00"},
		"sequence numbers":            {times: "20250698 20250699 20250714", want: ordinal},
		"seconds since midnight":      {times: "30000.5 36000.5 45852.5", want: "1970-01-01 12:44:12"},
		"too large for an ordinal":    {times: "71234567890123 71234567890124", want: "rejected"},
		"clock error in Unix time":    {times: "1752494400 1752494401 71234567890123", want: "1970-01-01 00:00:00"},
		"earlier rules, zone":         {times: "20250714120000", rules: schema.IdentityRules, want: "2025-07-14 12:00:00"},
		"earlier rules, serial":       {times: "45852.5", rules: schema.IdentityRules, want: "2025-07-14 12:00:00"},
		"earlier rules, placeholder":  {times: "0 20250714120000", rules: schema.IdentityRules, want: "1970-01-01 00:00:00"},
		"earlier rules, ordinal":      {times: "0 20250714", rules: schema.IdentityRules, want: ordinal},
	} {
		got := newTimeLog(c.rules, c.bounds).scan(t, fileOfTimes(c.times))
		if last := got[len(got)-1]; last != c.want {
			t.Errorf("%s: got %s, want %s", name, last, c.want)
		}
	}
}

func TestScanFile_ReadsCompactDatesInSequences(t *testing.T) {
	t.Parallel()
	l := newTimeLog(schema.NewestRules, table.Bounds{})
	l.Sequences = true
	got := l.scan(t, tabletest.TextFile("log.csv", "user,skill,right,at\n"+`ann,"a,a,-1","1,0,-1","20250714,0,-1"`+"\n"))
	if d := cmp.Diff([]string{"2025-07-13 15:00:00", "rejected"}, got); d != "" {
		t.Error(d)
	}
}

func TestScanFile_FailsIfTimesCannotBeReread(t *testing.T) {
	t.Parallel()
	f := fileOfTimes("20250714")
	open := f.Open
	opened := 0
	f.Open = func(ctx context.Context) (io.ReadCloser, error) {
		opened++
		if opened > 1 {
			return nil, fmt.Errorf("open: %w", syscall.EIO)
		}
		return open(ctx)
	}
	l := newTimeLog(schema.NewestRules, table.Bounds{})
	if err := table.ScanFile(t.Context(), f, l.Reader); !errors.Is(err, syscall.EIO) || len(l.got) > 0 {
		t.Errorf("got the times %q and the error %v, want only the error of the disk", l.got, err)
	}
}

package table_test

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
	"cohort/dataplane/table/timeparse"
)

// datedLog returns a log with a row for each of the times, which are separated by "|".
func datedLog(times string) string {
	text := tabletest.Header
	for at := range strings.SplitSeq(times, "|") {
		text += fmt.Sprintf(",ann,p,k,1,%q\n", at)
	}
	return text
}

// directoryOf returns a directory with a datedLog for each argument.
func directoryOf(logs ...string) *decode.Directory {
	d := &decode.Directory{}
	for k, times := range logs {
		d.Files = append(d.Files, tabletest.TextFile(fmt.Sprint(k, ".csv"), datedLog(times)))
	}
	return d
}

// readDays returns the sorted days of the events in a file.
func readDays(t *testing.T, f decode.File, m *table.Mapper) (days []string, err error) {
	t.Helper()
	err = table.ScanFile(t.Context(), f, &table.Reader{Mapper: m, Emit: func(e dataplane.Event) error {
		days = append(days, time.UnixMicro(e.Time).UTC().Format(time.DateOnly))
		return nil
	}})
	slices.Sort(days)
	return days, err
}

func expectDays(t *testing.T, f decode.File, m *table.Mapper, want string) {
	t.Helper()
	days, err := readDays(t, f, m)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(strings.Fields(want), days); d != "" {
		t.Errorf("days (-want +got):\n%s", d)
	}
}

func expectRefusal(t *testing.T, f decode.File, m *table.Mapper, want string) {
	t.Helper()
	days, err := readDays(t, f, m)
	if _, isInput := errors.AsType[*dataplane.InputError](err); !isInput || !strings.Contains(err.Error(), want) {
		t.Errorf("got the days %v and the error %v, want an input error with %q", days, err, want)
	}
}

const (
	ambiguousDates     = "time_format"
	contradictoryDates = "write the dates of all files in one form"
)

func TestDateOrder_ComesFromOtherFiles(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name    string
		logs    []string
		days    string
		refusal string
	}{
		{name: "month first", logs: []string{"3/4/2025 9:05", "3/25/2025 9:05"}, days: "2025-03-04 2025-03-25"},
		{name: "day first", logs: []string{"3/4/2025", "2025-04-10", "25/4/2025"}, days: "2025-04-03 2025-04-10 2025-04-25"},
		{name: "short years", logs: []string{"3/04/25, 09:05", "20/04/25, 09:05"}, days: "2025-04-03 2025-04-20"},
		{
			name: "each file shows its order", logs: []string{"3/4/2025|3/25/2025", "3/4/2025|26/4/2025"},
			days: "2025-03-04 2025-03-25 2025-04-03 2025-04-26",
		},
		{name: "all are ambiguous", logs: []string{"3/4/2025", "3/5/2025", "6/6/2025"}, refusal: ambiguousDates},
		{name: "other forms show nothing", logs: []string{"3/4/2025", "25.04.2025", "25 April 2025"}, refusal: ambiguousDates},
		{name: "files disagree", logs: []string{"3/4/2025", "3/25/2025", "25/3/2025"}, refusal: contradictoryDates},
		{name: "a file is mixed", logs: []string{"3/4/2025", "3/26/2025", "3/25/2025|25/3/2025"}, refusal: contradictoryDates},
		{name: "a file has the year first", logs: []string{"3/4/2025", "24/03/10|24/03/20"}, refusal: contradictoryDates},
		{name: "daily files have the year first", logs: []string{"12/12/30", "13/01/02"}, refusal: ambiguousDates},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			for range 2 { // the order of the files does not matter
				f := directoryOf(c.logs...).File("logs")
				if c.refusal == "" {
					expectDays(t, f, tabletest.TimeMapper("", ""), c.days)
				} else {
					expectRefusal(t, f, tabletest.TimeMapper("", ""), c.refusal)
				}
				slices.Reverse(c.logs)
			}
		})
	}
}

func TestDateOrder_ComesOnlyFromLogsOfArchive(t *testing.T) {
	t.Parallel()
	var data bytes.Buffer
	w := zip.NewWriter(&data)
	for name, text := range map[string]string{
		"a.csv":        datedLog("3/4/2025"),
		"b.csv":        "7,ann,p,k,1,3/25/2025\n", // a part without a header
		"holidays.csv": "name,at\nChristmas,25/12/2025\n",
	} {
		entry, err := w.Create(name)
		if err == nil {
			_, err = entry.Write([]byte(text))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	f := tabletest.FileOf(data.Bytes())
	expectDays(t, f, tabletest.TimeMapper("", ""), "2025-03-04 2025-03-25")
	if err := table.Check(t.Context(), f, tabletest.TimeMapper("", ""), 1); err != nil {
		t.Errorf("Check = %v, want no error", err)
	}
}

func TestDateOrder_CountsRevisionDates(t *testing.T) {
	t.Parallel()
	c := tabletest.Columns()
	c.Updated = "edited"
	read := func(rows ...string) (decode.File, *table.Mapper) {
		d := &decode.Directory{}
		for k, row := range rows {
			d.Files = append(d.Files, tabletest.TextFile(fmt.Sprint(k, ".csv"), "id,user,item,skill,right,at,edited\n1,ann,p,k,1,"+row+"\n"))
		}
		m := table.NewMapper(c, mask.New(nil), table.Bounds{})
		m.KeepsRecords = true
		return d.File("logs"), m
	}
	f, m := read("2025-03-04,3/4/2025", "2025-03-05,3/25/2025")
	expectDays(t, f, m, "2025-03-04 2025-03-05")
	f, m = read("3/4/2025,25/4/2025", "3/25/2025,3/25/2025")
	expectRefusal(t, f, m, contradictoryDates)
}

func TestDateOrder_LastsThroughIncrements(t *testing.T) {
	t.Parallel()
	m := tabletest.TimeMapper("", "")
	first := directoryOf("4/1/2025")
	first.Earlier = func(context.Context) ([]decode.File, error) {
		return []decode.File{tabletest.TextFile("march.csv", datedLog("3/31/2025"))}, nil
	}
	expectDays(t, first.File("logs"), m, "2025-04-01")
	if m.BorrowedOrder != timeparse.MonthFirst {
		t.Fatalf("BorrowedOrder = %q, want mdy", m.BorrowedOrder.Format())
	}
	expectDays(t, directoryOf("4/2/2025").File("logs"), m, "2025-04-02")
	expectDays(t, directoryOf("4/13/2025").File("logs"), m, "2025-04-13")
	expectRefusal(t, directoryOf("14/4/2025").File("logs"), m, contradictoryDates)
}

func TestDateOrder_IsNotBorrowedUnderEarlierRules(t *testing.T) {
	t.Parallel()
	m := tabletest.TimeMapper("", "")
	m.Rules = schema.SourceRules
	expectRefusal(t, directoryOf("3/4/2025", "3/25/2025").File("logs"), m, ambiguousDates)
}

func TestDateOrder_ExaminesEachDayOfColumn(t *testing.T) {
	t.Parallel()
	read := func(times string) decode.File { return tabletest.TextFile("log.csv", datedLog(times)) }
	expectDays(t, read("Tue 3/4/2025|Tue 3/25/2025"), tabletest.TimeMapper("", ""), "2025-03-04 2025-03-25")
	expectRefusal(t, read("3/4/2025|3/25/2025|25/3/2025"), tabletest.TimeMapper("", ""), "some dates have the day first")
	// The first time of a day is invalid, so the second shows the order.
	expectRefusal(t, read("3/4/2025|3/25/2025 25:00|3/25/2025 9:05"), tabletest.TimeMapper("", ""), "row 3")
}

func TestMapper_ReadsOnlyOneStudent(t *testing.T) {
	t.Parallel()
	f := tabletest.TextFile("log.csv", tabletest.Header+"1,bo,p,k,1,2025-03-04\n2,ann,p,k,1,2025-03-05\n")
	m := tabletest.TimeMapper("", "")
	m.OnlyStudent = mask.New(nil).Mask("ann")
	expectDays(t, f, m, "2025-03-05")
}

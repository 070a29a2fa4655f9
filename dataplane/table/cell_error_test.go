package table_test

import (
	"strings"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

func TestScanFile_ErrorShowsValueAndSetting(t *testing.T) {
	t.Parallel()
	header := strings.Join(logtest.TextFields(), ",") + "\n"
	for rows, want := range map[string][]string{
		"ann,i,k,maybe,1,1,1":                             {`"maybe"`, "data.columns.correct.drop"},
		"2,i,k,1,1,1,1\nann,i,k,2,1,1,1":                  {`"2"`, "data.columns.correct.threshold"},
		"1,i,k,1,2026-13-01,1,1":                          {`"2026-13-01"`, "data.columns.time"},
		"ann,i,k,1,1,1,slow":                              {`"slow"`, "data.columns.missing"},
		"ann,i,k," + strings.Repeat("word ", 20) + ",1,,": {`word …"`},
		",i,k,1,1,1,1":                                    {"data.columns.student"},

		"1.23457E+15,i,k,1,1,1,1":            {"not shown"},
		"ann,i,k,by Ann,1,1,1":               {"not shown"},
		"ann17,i,k,1,xann170,1,1":            {"not shown"},
		"bob,i,k,1,1,1,1\nann,i,k,bob,1,1,1": {"not shown"},
		"ann,i,k,bob@example.org,1,1,1":      {"not shown"},
	} {
		var events []dataplane.Event
		file := tabletest.TextFile("log.csv", header+rows+"\n")
		logtest.MustFail(t, table.ScanFile(t.Context(), file, tabletest.Collect(&events)), want...)

		to := tabletest.Collect(&events)
		to.Reject = func(r lake.Reject) error {
			if strings.Contains(r.Reason, strings.Trim(want[0], `"`)) {
				t.Errorf("%q: the stored reason %q contains %s", rows, r.Reason, want[0])
			}
			return nil
		}
		if err := table.ScanFile(t.Context(), file, to); err != nil || to.FirstReject() == nil {
			t.Fatalf("%q: got %v, want a reject", rows, err)
		}
		logtest.MustFail(t, to.FirstReject(), want...)
	}
}

func TestGuessStudent_SkipsColumnsOfPlaceholders(t *testing.T) {
	t.Parallel()
	const form = "ID,Email,Name,Points - a,Points - b\n"
	for text, want := range map[string]string{
		form + "1,anonymous,,1,0\n2,Anonym,,1,1\n":                  "ID",
		form + "1,,,1,0\n2,,,1,1\n":                                 "ID",
		form + "1,anonymous,,1,0\n2,bob@example.org,,1,1\n":         "Email",
		"Email,Points - a\nanonymous,1\n":                           "Email",
		"user_id,username,skill,correct,time\nguest,ann,sets,1,1\n": "username",
	} {
		file := tabletest.TextFile("log.csv", text)
		header, err := decode.Header(t.Context(), file)
		if err != nil {
			t.Fatal(err)
		}
		columns, wide := detect.GuessWide(header)
		if !wide {
			columns = detect.GuessColumns(header)
		}
		if got := table.GuessStudent(t.Context(), file, header, columns); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

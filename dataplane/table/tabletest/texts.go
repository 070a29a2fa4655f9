package tabletest

import (
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/phrase"
	"cohort/dataplane/table"
	"cohort/dataplane/table/logtest"
)

// CheckTexts checks that read turns logtest.RowsAsWritten into the events that every source must produce.
func CheckTexts(t *testing.T, read func(rows [][]string, r *table.Reader) error) {
	t.Helper()
	var got []dataplane.Event
	var columns []string
	r := Collect(&got)
	r.Reject = func(j lake.Reject) error { columns = append(columns, j.Column); return nil }
	if err := read(logtest.RowsAsWritten(), r); err != nil {
		t.Fatal(err)
	}
	if d := gocmp.Diff(logtest.EventsAsWritten(), got); d != "" {
		t.Error(d)
	}
	if d := r.Stats.Dropped; len(d) != 1 || d[0].Reason != phrase.Empty.Format("skill") || d[0].Rows != 2 {
		t.Errorf("%+v", d)
	}
	if d := gocmp.Diff([]string{"user", "user", "correct", "at"}, columns); d != "" {
		t.Error(d)
	}
}

package simulate_test

import (
	"bytes"
	"encoding/csv"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/dkt/simulate"
)

func TestWriteInterleaved_LogsTheSameAnswersInOrderOfTime(t *testing.T) {
	c := simulate.Config{Students: 2000, Skills: 5, Answers: 20, Seed: 1}
	var log bytes.Buffer
	got, err := simulate.WriteInterleaved(&log, c)
	want, _ := simulate.WriteCSV(io.Discard, c)
	if d := cmp.Diff(want, got); err != nil || d != "" {
		t.Fatalf("error %v; %s", err, d)
	}
	rows, err := csv.NewReader(&log).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	rows = rows[1:]
	ids, students, switches := map[string]bool{}, map[string]bool{}, 0
	for k, row := range rows {
		if _, err := time.Parse(time.RFC3339, row[1]); err != nil {
			t.Fatal(err)
		}
		ids[row[0]], students[row[2]] = true, true
		if k > 0 && row[2] != rows[k-1][2] {
			switches++
		}
	}
	if !slices.IsSortedFunc(rows, func(a, b []string) int { return strings.Compare(a[1], b[1]) }) {
		t.Error("the rows are not in order of time")
	}
	if int64(len(ids)) != want.Answers || len(students) != c.Students || switches < len(rows)/2 {
		t.Errorf("got %d answer IDs, %d students and %d changes of student; want %d, %d and a change in most rows",
			len(ids), len(students), switches, want.Answers, c.Students)
	}
}

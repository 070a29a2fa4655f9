// Package logtest generates event logs in several formats for tests.
package logtest

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"cohort/dataplane/settings"
)

// Answer is a row of a test log.
type Answer struct {
	id      int64
	User    int64
	Item    string
	Skill   string
	Correct bool
	at      time.Time // time of the answer, with microsecond precision
	ms      float64   // response time in milliseconds
}

// Answers returns n deterministic rows, about 1.2 seconds apart.
func Answers(n int) []Answer {
	begin := time.Date(2026, 11, 1, 0, 0, 0, 0, time.UTC)
	rows := make([]Answer, n)
	for k := range rows {
		user := int64(k*7919%2003) + 1
		rows[k] = Answer{
			id: int64(k) + 1, User: user, Item: fmt.Sprintf("item-%d", k*31%5003), Skill: strconv.Itoa(k * 17 % 110),
			Correct: k*k%3 != 0, at: begin.Add(time.Duration(k) * 1_234_567 * time.Microsecond), ms: float64(k%9000) + 0.5,
		}
	}
	return rows
}

// Columns returns the column mapping for the files that this package generates.
func Columns() settings.Columns {
	return settings.Columns{
		Student: "user", Item: "item", Skill: "skill", Correct: settings.Correct{Column: "correct"},
		Time: "at", ID: "id", Elapsed: "ms", ElapsedUnit: "ms",
	}
}

// CSVBytes returns rows as a CSV file.
func CSVBytes(t testing.TB, rows []Answer) []byte {
	t.Helper()
	var out bytes.Buffer
	w := csv.NewWriter(&out)
	records := [][]string{{"skill", "id", "user", "item", "correct", "at", "ms"}}
	for _, r := range rows {
		records = append(records, []string{
			r.Skill, strconv.FormatInt(r.id, 10), strconv.FormatInt(r.User, 10), r.Item, strconv.FormatBool(r.Correct),
			r.at.Format("2006-01-02 15:04:05.999999"), strconv.FormatFloat(r.ms, 'f', -1, 64),
		})
	}
	if err := w.WriteAll(records); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// Put writes a file below dir.
func Put(t testing.TB, dir, name string, data []byte) {
	t.Helper()
	path := filepath.Join(dir, filepath.FromSlash(name))
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
}

// ByDay groups rows by date. days lists the dates in order of first appearance, and rowsByDay is keyed by them.
func ByDay(rows []Answer) (days []string, rowsByDay map[string][]Answer) {
	rowsByDay = map[string][]Answer{}
	for _, r := range rows {
		day := r.at.Format(time.DateOnly)
		if len(rowsByDay[day]) == 0 {
			days = append(days, day)
		}
		rowsByDay[day] = append(rowsByDay[day], r)
	}
	return days, rowsByDay
}

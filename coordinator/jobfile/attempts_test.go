package jobfile

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/settings"
)

func TestParseSpec_AttemptsSourceHasFixedColumns(t *testing.T) {
	const text = "name: school\nkind: pipeline\nsource:\n  kind: attempts\n"
	s, err := ParseSpec("job.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(settings.AttemptColumns(), s.Data.Columns); d != "" {
		t.Error(d)
	}
	if _, err := ParseSpec("job.yaml", []byte(text+"data:\n  columns:\n    student: student\n    time_unit: us\n")); err != nil {
		t.Errorf("the same columns, written out: %v", err)
	}
	_, err = ParseSpec("job.yaml", []byte(text+"data:\n  columns:\n    student: user\n"))
	if err == nil || !strings.Contains(err.Error(), "data.columns.student") {
		t.Errorf("another column: %v", err)
	}
}

func TestParseSpec_ChecksCourse(t *testing.T) {
	const pipeline = "name: school\nkind: pipeline\nsource: {kind: attempts}\n"
	for text, key := range map[string]string{
		pipeline + "course: a b\n":                                 "course",
		pipeline + "keep_history: true\n":                          "keep_history",
		pipeline + "course: algebra\nkeep_history: true\n":         "keep_history",
		"name: school\ndata: {events: log.csv}\ncourse: algebra\n": "course",
	} {
		if _, err := ParseSpec("job.yaml", []byte(text)); err == nil || !strings.Contains(err.Error(), key) {
			t.Errorf("%q: got %v, want an error about %s", text, err, key)
		}
	}
}

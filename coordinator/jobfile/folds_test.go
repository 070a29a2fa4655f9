package jobfile_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/table/value"
)

func TestParseSpec_AcceptsNumericAndTextFolds(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{"-1": -1, "2": 2, "3.0": 3, "test": value.Fold(" test ")} {
		s := parse(t, "name: a\ndata: {events: e.csv}\nsplit: {file: f.csv, column: part, test: "+text+", valid: dev}\n")
		if int(s.Split.Test) != want || int(s.Split.Valid) != value.Fold("dev") || s.Split.Valid == s.Split.Test {
			t.Errorf("%s is %v, want %d; valid %v", text, s.Split.Test, want, s.Split.Valid)
		}
		text, err := s.Text()
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(s, parse(t, text)); d != "" {
			t.Error(d)
		}
	}
}

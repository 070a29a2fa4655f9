package jobfile

import (
	"strings"
	"testing"

	"cohort/dataplane/settings"
)

const (
	detailsHead = "name: drill\nkind: pipeline\nmodel: {kind: rekt}\nregister: {model: m}\n"
	byName      = "data: {events: log.csv, columns: {"
	byPosition  = byName + "student: 1, skill: 2, correct: 3, time: $row, "
	ofAttempts  = "source: {kind: attempts}\ndata: {columns: {"
)

func TestParseSpec_ReadsColumnsAndConstantsOfDetails(t *testing.T) {
	constants := Columns{FirstTry: settings.FirstTry{Value: true}, Options: settings.Options{Value: 4}}
	for text, want := range map[string]Columns{
		byName + "first_try: false":                         {},
		byName + "first_try: true, options: 4":              constants,
		ofAttempts + "first_try: true, options: 4":          constants,
		byPosition + "first_try: true, options: {value: 4}": constants,
		byName + "first_try: new, options: n":               {FirstTry: settings.FirstTry{Column: "new"}, Options: settings.Options{Column: "n"}},
		byPosition + "first_try: 5, options: {column: 4}":   {FirstTry: settings.FirstTry{Column: "5"}, Options: settings.Options{Column: "4"}},
	} {
		file := detailsHead + text + "}}"
		for range 2 { // the second round parses the text that a client submits
			s, err := ParseSpec("job.yaml", []byte(file))
			if got := s.Data.Columns; err != nil || got.FirstTry != want.FirstTry || got.Options != want.Options {
				t.Fatalf("%s: got %+v and error %v, want %+v", file, got, err, want)
			}
			if file, err = s.Text(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestParseSpec_RejectsInvalidDetails(t *testing.T) {
	for text, want := range map[string]string{
		byName + "options: 1":                            optionsKey,
		byName + "options: 256":                          optionsKey,
		byName + "options: 2.5":                          optionsKey,
		byName + "options: true":                         optionsKey,
		byName + "options: {column: n, value: 4}":        optionsKey,
		byName + "first_try: {column: new, value: true}": firstTryKey,
		byPosition + "options: 4":                        "{column: 4} or {value: 4}",
		ofAttempts + "first_try: new":                    firstTryKey,
		ofAttempts + "options: n":                        optionsKey,
	} {
		if _, err := ParseSpec("job.yaml", []byte(detailsHead+text+"}}")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", text, err, want)
		}
	}
}

func TestParseSpec_AssumesNoItemAmongPositions(t *testing.T) {
	s, err := ParseSpec("job.yaml", []byte(detailsHead+byPosition+"}}"))
	if got := s.Data.Columns.Item; err != nil || got != "" {
		t.Errorf("got the item %q and error %v, want neither", got, err)
	}
}

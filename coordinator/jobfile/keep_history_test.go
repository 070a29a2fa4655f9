package jobfile_test

import (
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
)

func TestText_KeepsAnExplicitFalseForKeepHistory(t *testing.T) {
	const file = "name: weekly\nkind: pipeline\ncourse: latin\nsource: {kind: attempts}\nregister: {model: m}\n"
	for keys, want := range map[string]bool{"": false, "keep_history:": false, "keep_history: true": false, "keep_history: false": true} {
		spec, err := jobfile.ParseSpec("job file", []byte(file+keys))
		if err != nil {
			t.Fatal(err)
		}
		text, err := spec.Text()
		if got := strings.Contains(text, "\nkeep_history: false\n"); err != nil || got != want {
			t.Errorf("%q: the text has an explicit false: %t, %v; want %t", keys, got, err, want)
		}
		if text, _ := spec.WithoutOperatingKeys().Text(); strings.Contains(text, "keep_history: false") {
			t.Errorf("%q: an explicit false would train a new version, want it ignored", keys)
		}
	}
}

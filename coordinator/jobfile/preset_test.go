package jobfile_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
)

// Every preset must be valid in a job file, and must survive a round trip through Text.
func TestPresets_AreValidInJobFile(t *testing.T) {
	t.Parallel()
	for _, name := range jobfile.Presets() {
		s := parse(t, "name: x\nkind: import\ndata: {events: x.csv, preset: "+name+"}\n")
		text, err := s.Text()
		if err != nil {
			t.Fatal(err)
		}
		want, _ := jobfile.Preset(name)
		want.Events = "x.csv"
		if diff := cmp.Diff(want, parse(t, text).Data); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

func TestPresets_HaveSampleDataAndDocumentation(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../cli/docs/datasets.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range jobfile.Presets() {
		if !strings.Contains(string(page), "\n| `"+name+"` | ") {
			t.Errorf("cli/docs/datasets.md has no line for %s", name)
		}
		if _, err := os.Stat(filepath.Join("../../cli/systemtest/testdata/presets", name, "expected.json")); err != nil {
			t.Errorf("%s has no sample: %v", name, err)
		}
	}
}

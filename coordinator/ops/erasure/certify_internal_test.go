package erasure

import (
	"strings"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
)

func TestFindReadingLevel_ReportsTheRecordedRules(t *testing.T) {
	t.Parallel()
	blobs := lake.NewMemory()
	for _, want := range []int{featurelevel.UniformSources, featurelevel.StrictReading, featurelevel.MissingMarkers} {
		e := &lake.Extraction{Dataset: strings.Repeat("a", 64), Rules: stagekind.VersionAt(stagekind.Extract, want)}
		hash, err := lake.WriteExtraction(t.Context(), blobs, e)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := findReadingLevel(t.Context(), blobs, hash); err != nil || got != want {
			t.Errorf("level = %d and error = %v, want %d and no error", got, err, want)
		}
	}
	for _, lost := range []string{"", strings.Repeat("b", 64)} {
		if got, err := findReadingLevel(t.Context(), blobs, lost); err != nil || got != 0 {
			t.Errorf("lost extraction %q: level = %d and error = %v, want 0 and no error", lost, got, err)
		}
	}
}

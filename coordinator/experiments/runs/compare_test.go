package runs

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestMarkSkippedDifferences_KeepsDifferencesOfTrainedRuns(t *testing.T) {
	effective := []map[string]any{{"lr": 1, "seed": 1}, {"lr": 2, "seed": 2}, {"lr": 3, "seed": 1}}
	c := wire.Comparison{Runs: []wire.ComparedRun{{}, {Skipped: "no new answers"}, {}}, Effective: differentSettings(effective)}
	markSkippedDifferences(c, effective)
	for _, s := range c.Effective {
		if want := s.Key == "seed"; s.Incidental != want {
			t.Errorf("%s: incidental = %t, want %t", s.Key, s.Incidental, want)
		}
	}
}

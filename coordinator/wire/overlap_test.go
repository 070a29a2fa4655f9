package wire_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

func TestCheckGates_ComparesModelsOnOverlappingStudents(t *testing.T) {
	gain := wire.EvaluateSettings{Gates: jobfile.GatesSpec{Improvement: 0.001}}
	margin := wire.EvaluateSettings{Margin: 0.005}
	floor := wire.EvaluateSettings{Gates: jobfile.GatesSpec{AUC: 0.75}}
	none := wire.Overlap{Cause: wire.OverlapSplit, Students: 50}
	worse := wire.Overlap{Cause: wire.OverlapSplit, Students: 50, Compared: 20, Of: &wire.Measures{AUC: 0.6}}
	guessed := worse
	guessed.FirstAnswers = &wire.Segment{Name: wire.FirstAnswers, AUCLow: 0.45, AUCHigh: 0.55}
	for name, c := range map[string]struct {
		settings wire.EvaluateSettings
		overlap  wire.Overlap
		failed   string
	}{
		"a gain over the skill mean is no improvement": {gain, none, "comparison"},
		"the margin needs a comparison":                {margin, none, "comparison"},
		"other gates need no comparison":               {floor, none, ""},
		"the gain of compared students counts":         {gain, worse, ""},
		"the margin uses compared students":            {margin, worse, "margin"},
		"the minimum AUC uses all students":            {floor, worse, ""},
		"first answers use all students":               {floor, guessed, "first_answers"},
	} {
		e := wire.Evaluation{Baseline: 1, Of: wire.Measures{AUC: 0.8}, Against: wire.Measures{AUC: 0.7}, Gain: 0.1, GainLow: 0.05, Overlap: &c.overlap}
		if got, text := wire.FailedGates(c.settings.CheckGates(e)); got != c.failed {
			t.Errorf("%s: failed gates %q (%s), want %q", name, got, text, c.failed)
		}
	}
}

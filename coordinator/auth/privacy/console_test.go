package privacy_test

import (
	"testing"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestHide_CoversEveryStageThatMayRunAPredictor(t *testing.T) {
	predictor := &wire.Predictor{Program: "python3"}
	for _, s := range []*wire.Stage{
		{Name: "s", Kind: stagekind.Evaluate},
		{Name: "s", Kind: stagekind.Test, Predictor: predictor},
		{Name: "s", Kind: stagekind.Serve, Predictor: predictor},
	} {
		lines := []wire.LogLine{{Task: "j/s/0", Text: wire.StderrPrefix + "answers"}, {Task: "j/s/0", Text: "ready"}}
		got := privacy.FindPrivateStages([]*wire.Stage{s}).Hide(lines)
		if got[0].Text != privacy.HiddenConsole || got[1].Text != "ready" {
			t.Errorf("log of a stage of kind %s = %+v, want only the console output hidden", s.Kind, got)
		}
	}
}

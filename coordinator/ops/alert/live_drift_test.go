package alert

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestHasDrifted_IgnoresHarderQuestions(t *testing.T) {
	var d wire.Deployment
	d.Spec.Calibration = 0.15
	for auc, want := range map[float64]bool{0.68: false, 0.3: true} {
		s := wire.LiveStats{Answers: 400, Predicted: 300, Right: 160, AUC: &auc}
		if got := hasDrifted(&d, s); got != want {
			t.Errorf("biased predictions with an AUC of %g: got %t, want %t", auc, got, want)
		}
	}
}

package report

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestGainsOf_LeadsWithLogisticRegression(t *testing.T) {
	t.Parallel()
	e := wire.Evaluation{
		Of: wire.Measures{AUC: 0.84}, Logistic: &wire.Measures{AUC: 0.8}, BaselineWeights: "w", Gain: 0.2, GainLow: 0.1, GainHigh: 0.3,
	}
	const want = "+5.00 % against the logistic regression, +20.00 % against the production version (95 %: +10.00 to +30.00 %)"
	if got := gainsOf(&e); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

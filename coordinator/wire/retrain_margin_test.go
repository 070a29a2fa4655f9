package wire_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

func TestRetrainingGates_AllowForTheTrainingNoiseOfASmallCourse(t *testing.T) {
	const both = "starter, margin"
	for _, c := range []struct {
		candidate    wire.Measures
		allowsChance bool
		failed       string
	}{
		{wire.Measures{AUC: 0.788, Answers: 900}, true, ""},
		{wire.Measures{AUC: 0.788, Answers: 900}, false, both},
		{wire.Measures{AUC: 0.791, Answers: 10_000}, true, ""},
		{wire.Measures{AUC: 0.789, Answers: 10_000}, true, both},
		{wire.Measures{AUC: 0.794, Answers: 40_000}, true, both},
		{wire.Measures{AUC: 0.759, Answers: 100}, true, both},
	} {
		set := wire.EvaluateSettings{Gates: jobfile.GatesSpec{Starter: true}, Margin: wire.ForgettingMargin, AllowsChance: c.allowsChance}
		better := wire.Measures{AUC: 0.8}
		e := wire.Evaluation{Baseline: 1, Of: c.candidate, Against: better, Starter: &better, GainHigh: -0.001}
		if got, text := wire.FailedGates(set.CheckGates(e)); got != c.failed {
			t.Errorf("%+v: got the failed gates %q: %s", c, got, text)
		}
	}
}

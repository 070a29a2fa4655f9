package wire_test

import (
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestCheckGates_AcceptsAnUpdateUnlessItIsWorse(t *testing.T) {
	for _, c := range []struct {
		update       wire.Update
		acceptNewer  bool
		auc          float64 // production has 0.8, the starter has 0.795, and the margin is 0.01
		failed, text string
	}{
		{wire.UpdateData, true, 0.791, "", ""},
		{wire.UpdateData, true, 0.789, "improvement", "more than 0.01 below"},
		{wire.UpdateData, true, 0.784, "starter, improvement", ""},
		{wire.UpdateData, false, 0.801, "improvement", "set gates.accept_newer"},
		{wire.UpdateData, false, 0.791, "starter, improvement", ""},
		{wire.UpdateRules, false, 0.791, "", ""},
		{wire.UpdateRules, false, 0.789, "improvement", ""},
		{wire.UpdateErasure, false, 0.791, "", ""},
		{wire.UpdateErasure, false, 0.789, "improvement", ""},
		{"", true, 0.801, "improvement", "training settings"},
	} {
		g := jobfile.GatesSpec{Improvement: 0.0001, AcceptNewer: c.acceptNewer, Starter: true}
		e := wire.Evaluation{
			Baseline: 1, Update: c.update,
			Of: wire.Measures{AUC: c.auc, Answers: 10_000}, Against: wire.Measures{AUC: 0.8}, Starter: &wire.Measures{AUC: 0.795},
		}
		if got, text := wire.FailedGates(wire.CheckGates(g, e)); got != c.failed || !strings.Contains(text, c.text) {
			t.Errorf("%+v: got the failed gates %q: %s", c, got, text)
		}
	}
}

func TestCheckGates_NamesModelDiffForAWorseUpdate(t *testing.T) {
	const diff, blame = "cohort model diff algebra@4", "new data must not make the model worse"
	for name, c := range map[string]struct {
		level           int
		auc, production float64
		update          wire.Update
		namesDiff       bool
		blamesData      bool
	}{
		"worse":         {level: featurelevel.IgnoredSettings, auc: 0.7, production: 0.8, update: wire.UpdateData, namesDiff: true},
		"no worse":      {level: featurelevel.IgnoredSettings, auc: 0.799, production: 0.8, update: wire.UpdateData},
		"only guesses":  {level: featurelevel.IgnoredSettings, auc: 0.51, production: 0.51, update: wire.UpdateData},
		"no update":     {level: featurelevel.IgnoredSettings, auc: 0.799, production: 0.8},
		"earlier level": {level: featurelevel.ChangedSettings, auc: 0.7, production: 0.8, update: wire.UpdateData, blamesData: true},
	} {
		e := wire.Evaluation{
			Model: "algebra", Baseline: 4, Level: c.level, Update: c.update,
			Of: wire.Measures{AUC: c.auc, Answers: 10_000}, Against: wire.Measures{AUC: c.production},
		}
		e.Gates = wire.CheckGates(jobfile.GatesSpec{Improvement: 0.0001, AcceptNewer: true}, e)
		text := e.Gates[0].Text
		for _, s := range []string{text, e.SummarizeFailedGates()} {
			if got := strings.Contains(s, diff); got != c.namesDiff {
				t.Errorf("%s: %q names model diff: %t, want %t", name, s, got, c.namesDiff)
			}
		}
		if got := strings.Contains(text, blame); got != c.blamesData {
			t.Errorf("%s: %q blames the data: %t, want %t", name, text, got, c.blamesData)
		}
		if strings.Contains(text, "training settings") {
			t.Errorf("%s: got %q, want no mention of training settings", name, text)
		}
	}
}

func TestCheckGates_RefusesAnUpdateThatOnlyGuesses(t *testing.T) {
	g := jobfile.GatesSpec{Improvement: 0.0001, AcceptNewer: true}
	for auc, want := range map[float64]string{0.52: "improvement", 0.54: ""} {
		both := wire.Measures{AUC: auc, Answers: 10_000}
		e := wire.Evaluation{Baseline: 1, Update: wire.UpdateData, Of: both, Against: both}
		if got, text := wire.FailedGates(wire.CheckGates(g, e)); got != want {
			t.Errorf("AUC %g: got the failed gates %q (%s), want %q", auc, got, text, want)
		}
	}
}

func TestCheckGates_NeedsEvidenceToLeaveTheStarter(t *testing.T) {
	for _, c := range []struct {
		level        int
		auc, gainLow float64
		retraining   bool
		stays        bool
	}{
		{featurelevel.NewerModels, 0.72, 0.001, false, false},
		{featurelevel.NewerModels, 0.72, -0.001, false, true},
		{featurelevel.NewerModels, 0.72, 0, false, true}, // no interval
		{featurelevel.NewerModels, 0.699, -0.01, true, true},
		{0, 0.72, -0.001, false, false},
		{0, 0.699, -0.01, true, false},
	} {
		set := wire.EvaluateSettings{Gates: jobfile.GatesSpec{Starter: true, AcceptNewer: true}, AllowsChance: c.retraining}
		e := wire.Evaluation{
			Level: c.level, AgainstStarter: true, GainLow: c.gainLow,
			Of: wire.Measures{AUC: c.auc, Answers: 900}, Starter: &wire.Measures{AUC: 0.7},
		}
		if results := set.CheckGates(e); e.KeepsStarter(results) != c.stays {
			t.Errorf("%+v: got %+v", c, results)
		}
	}
}

func TestCheckGates_ExplainsAFailedThreshold(t *testing.T) {
	g := jobfile.GatesSpec{AUC: 0.75, Accuracy: 0.7}
	e := wire.Evaluation{Of: wire.Measures{AUC: 0.72, Accuracy: 0.65}}
	const previousRelease = "AUC 0.7200 is below 0.75; accuracy 0.6500 is below 0.7"
	if _, got := wire.FailedGates(wire.CheckGates(g, e)); got != previousRelease {
		t.Errorf("got %q, want %q", got, previousRelease)
	}
	e.Baselines = map[string]wire.Measures{"logistic": {AUC: 0.71, Accuracy: 0.6}, "starter": {AUC: 0.7, Accuracy: 0.66}}
	for k, want := range []string{
		"(gates.auc), but the model beats the best baseline (logistic, 0.7100)",
		"(gates.accuracy), and the model does not beat the best baseline (starter, 0.6600)",
	} {
		if got := wire.CheckGates(g, e)[k].Text; !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

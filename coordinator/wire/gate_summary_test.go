package wire_test

import (
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

func TestGateSummaries_NameGateValueAndThreshold(t *testing.T) {
	t.Parallel()
	e := wire.Evaluation{
		Baseline: 4, Of: wire.Measures{AUC: 0.61, Answers: 100}, Folds: []float64{0.5, 0.7}, Starter: &wire.Measures{}, Quality: "duplicates",
	}
	for want, gate := range map[string]wire.GateResult{
		"auc 0.6100 is below 0.75":                                                    {Name: "auc", Value: 0.61, Bound: 0.75},
		"fold_spread 0.1600 is above 0.05":                                            {Name: "fold_spread", Value: 0.16, Bound: 0.05},
		"improvement -2.00 % against version 4 is below +1 %":                         {Name: "improvement", Value: -0.02, Bound: 0.01},
		"improvement +2.00 % against version 4 is not significantly above 0":          {Name: "improvement", Value: 0.02, Bound: 0.01},
		"improvement needs an AUC clearly above 0.5, but got 0.6100":                  {Name: "improvement", Bound: -0.04},
		"margin -0.0500 AUC against version 4 is below -0.0400":                       {Name: "margin", Value: -0.05, Bound: -0.04},
		"starter needs an AUC above 0.7000, but got 0.6100":                           {Name: "starter", Value: 0.61, Bound: 0.7},
		"first_answers needs an AUC significantly above 0.5000, but got 0.5100":       {Name: "first_answers", Value: 0.51, Bound: 0.5},
		"quality needs data that has passed its checks":                               {Name: "quality"},
		"logistic did not run: no logistic regression was fitted":                     {Name: "logistic"},
		"group_calibration did not run: no group was measured":                        {Name: "group_calibration"},
		"comparison did not run: version 4 may have been trained on the test answers": {Name: "comparison"},
	} {
		e.Gates = []wire.GateResult{{Name: "accuracy", Pass: true}, gate}
		if got := e.SummarizeFailedGates(); got != want {
			t.Errorf("summary = %q, want %q", got, want)
		}
	}
}

func TestGateSummaries_NameABrokenPredictorInProduction(t *testing.T) {
	t.Parallel()
	e := wire.Evaluation{Baseline: 4, Overlap: &wire.Overlap{Cause: wire.OverlapBroken}, Gates: []wire.GateResult{{Name: "comparison"}}}
	if got, want := e.SummarizeFailedGates(), "comparison did not run: the predictor of version 4 cannot run"; got != want {
		t.Errorf("summary = %q, want %q", got, want)
	}
}

func TestGateSummaries_MarkGatesThatPassWithoutRunning(t *testing.T) {
	t.Parallel()
	e := wire.Evaluation{Of: wire.Measures{AUC: 0.55}, Segments: []wire.Segment{{Name: wire.FirstAnswers}}}
	e.Gates = wire.CheckGates(jobfile.GatesSpec{AUC: 0.5, FoldSpread: 0.05, Logistic: true}, e)
	for k, g := range e.WithGateSummaries().Gates {
		want := g.Name == "fold_spread" || g.Name == "first_answers"
		if g.Skipped != want {
			t.Errorf("%s: skipped = %t, want %t", g.Name, g.Skipped, want)
		}
		if got := e.Gates[k].Summary; got != "" {
			t.Errorf("%s: the stored gate has the summary %q, want none", g.Name, got)
		}
	}
}

func TestGateSummaries_KeepTheChangedSettingsOfEarlierLevels(t *testing.T) {
	t.Parallel()
	const explanation = "gates.accept_newer did not apply, because the training settings differ from those of version 4 in " +
		"split.train_window, train.lr: restore those settings, or"
	changed := []string{"split.train_window", "train.lr"}
	for name, c := range map[string]struct {
		gates   jobfile.GatesSpec
		changed []string
		want    bool
	}{
		"failed improvement": {gates: jobfile.GatesSpec{Improvement: 0.5}, changed: changed, want: true},
		"failed starter":     {gates: jobfile.GatesSpec{Starter: true}, changed: changed, want: true},
		"passed improvement": {gates: jobfile.GatesSpec{Improvement: 0.01}, changed: changed},
		"another gate":       {gates: jobfile.GatesSpec{AUC: 0.9}, changed: changed},
		"same settings":      {gates: jobfile.GatesSpec{Improvement: 0.5}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := wire.Evaluation{
				Baseline: 4, Of: wire.Measures{AUC: 0.7, Answers: 1000}, Gain: 0.02, GainLow: 0.01, Starter: &wire.Measures{AUC: 0.71},
				ChangedSettings: c.changed,
			}
			c.gates.AcceptNewer = true
			e.Gates = wire.CheckGates(c.gates, e)
			summary := e.SummarizeFailedGates()
			if got := strings.Contains(summary, explanation); got != c.want {
				t.Errorf("the summary %q has the explanation: %t, want %t", summary, got, c.want)
			}
		})
	}
}

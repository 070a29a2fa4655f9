package expand_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/retrain"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// A retraining has the stages of the original job file, with the settings that the version was trained with.
func TestRetrain_UsesOriginalSettingsOnRemainingData(t *testing.T) {
	h := schedulertest.Learned(t)
	spec, err := jobfile.ParseSpec("job.yaml", []byte(strings.Replace(schedulertest.Weekly, "sha256:forgotten", "events.csv", 1)))
	if err != nil {
		t.Fatal(err)
	}
	m := wire.ModelManifest{
		Model: schedulertest.Rasch, Extraction: "positions", Features: "features", Window: 200, Spec: spec.Model, Train: spec.Train,
		Split: wire.Split{Test: 0.2, Valid: 0.2, Seed: 1},
	}
	m.Spec.Hidden, m.Train.LR, m.Train.Workers = 77, 0.5, jobfile.Workers{}
	h.Must(wire.CmdSubmitJob, wire.SubmitJob{
		Job:    wire.Job{ID: "weekly", Kind: "pipeline", Spec: schedulertest.Weekly, At: schedulertest.Noon},
		Stages: []wire.Stage{{Name: "one", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1}},
	})
	old, _ := h.Store.Read().Version(nil, schedulertest.Rasch, 1)
	v := *old
	v.Job = "weekly"
	c, err := expand.Retrain(h.Store.Read(), &v, m)
	if err != nil {
		t.Fatal(err)
	}
	schedulertest.Golden(t, "retrain.txt", listed(c.Stages))
	var set wire.EvaluateSettings
	k := slices.IndexFunc(c.Stages, func(s wire.Stage) bool { return s.Name == "evaluate" })
	if err := json.Unmarshal(c.Stages[k].Settings, &set); err != nil || set.Margin != wire.ForgettingMargin ||
		!set.AllowsChance || set.Gates.Improvement != 0 || set.Quality != wire.QualityPassed {
		t.Errorf("unexpected settings %+v, error %v", set, err)
	}
	made, erased, err := expand.ParseStored(&c.Job)
	if err != nil || !erased || made.Model.Hidden != 77 || made.Train.LR != 0.5 || made.Tune.Trials != 0 ||
		made.Deploys() || !strings.Contains(c.Job.Spec, "sha256:forgotten") {
		t.Errorf("%v, erased %v, job file %s", err, erased, c.Job.Spec)
	}
	check, err := retrain.VerificationJobFile(&c.Job, m)
	if err != nil {
		t.Fatal(err)
	}
	spec, err = jobfile.ParseSpec("certificate", []byte(check))
	if err != nil || spec.Data.Events != retrain.RemainingEvents || spec.Register.Model != "" || spec.Train.LR != 0.5 {
		t.Errorf("unexpected result %s, error %v", check, err)
	}
}

func TestRetrain_GatesAllowSmallDropInAUC(t *testing.T) {
	set := wire.EvaluateSettings{Margin: wire.ForgettingMargin, Gates: jobfile.GatesSpec{Accuracy: 0.7}}
	for auc, want := range map[float64]string{0.80: "", 0.7951: "", 0.7949: "margin"} {
		evaluation := wire.Evaluation{Baseline: 1, Of: wire.Measures{AUC: auc, Accuracy: 0.7}, Against: wire.Measures{AUC: 0.8}}
		names, text := wire.FailedGates(set.CheckGates(evaluation))
		if names != want {
			t.Errorf("AUC %v fails %q: %s", auc, names, text)
		}
	}
	if names, _ := wire.FailedGates(set.CheckGates(wire.Evaluation{Of: wire.Measures{AUC: 0.9, Accuracy: 0.6}})); names != "accuracy" {
		t.Errorf("the job file's gates hold as they are, failed %q", names)
	}
}

func TestRetrain_GateFailsOnlyForASignificantLoss(t *testing.T) {
	set := wire.EvaluateSettings{Margin: wire.ForgettingMargin, AllowsChance: true}
	for _, c := range []struct {
		auc, gainHigh float64
		want          string
	}{{0.78, 0.01, ""}, {0.797, -0.001, ""}, {0.78, -0.001, "margin"}} {
		e := wire.Evaluation{Baseline: 1, Of: wire.Measures{AUC: c.auc}, Against: wire.Measures{AUC: 0.8}, GainHigh: c.gainHigh}
		if got, text := wire.FailedGates(set.CheckGates(e)); got != c.want {
			t.Errorf("%+v: got the failed gates %q: %s", c, got, text)
		}
	}
}

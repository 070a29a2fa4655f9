package placement_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// learned returns a cluster whose production version 1 was trained on the data of an erased student.
func learned(t *testing.T) *traffic {
	t.Helper()
	h := newTraffic(t, 1)
	h.must(wire.CmdPromote, wire.Promote{Model: rasch, Version: 1, Stage: wire.Production})
	h.erase(1, strings.Repeat("a", 64))
	return h
}

// erase records that a version was trained on an erased student's data. data is the hash of the remaining dataset.
func (h *traffic) erase(version int, data string) {
	h.t.Helper()
	h.must(wire.CmdErase, wire.Erase{Learned: []wire.LearnedVersion{
		{Model: rasch, Version: version, Remaining: &wire.RemainingData{Since: noon, Dataset: data}, Students: []string{"ada"}},
	}})
}

// retrain submits the retraining job that is due, reduced to one stage, and returns its ID.
func (h *traffic) retrain() string {
	h.t.Helper()
	due := placement.DueRetrainings(h.s.Read(), h.now)
	if len(due) != 1 {
		h.t.Fatalf("%d models are due, want 1", len(due))
	}
	h.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "weekly", Spec: weekly}, Stages: []wire.Stage{{Name: "one", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1}}})
	old := *due[0]
	old.Job = "weekly"
	c, err := placement.Retrain(h.s.Read(), &old, wire.ModelManifest{})
	if err != nil {
		h.t.Fatal(err)
	}
	c.Stages = []wire.Stage{{Name: "one", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1}}
	h.must(wire.CmdRetrainModel, c)
	if out := h.apply(wire.CmdRetrainModel, c); out.Code != wire.CodeConflict {
		h.t.Errorf("a second job: %+v", out)
	}
	return c.Job.ID
}

const weekly = "name: weekly\nkind: pipeline\ndata: {events: sha256:forgotten}\nregister: {model: rasch, promote: true}\ntune: {trials: 3, space: {train.lr: {low: 0.001, high: 0.01}}}\ncross_validate: {folds: 2}\ndeploy: {replicas: 2}\n"

func TestDueRetrainings_DoesNotRepeatRetrainingOnSameData(t *testing.T) {
	h := learned(t)
	job := h.retrain()
	due := func(want int, when string) {
		t.Helper()
		if got := placement.DueRetrainings(h.s.Read(), h.now); len(got) != want {
			t.Errorf("%s: %d models are due, want %d", when, len(got), want)
		}
	}
	due(0, "while it runs")
	// Another student is erased in the meantime. The remaining data changes, but the job keeps running.
	h.must(wire.CmdErase, wire.Erase{Replaced: map[string]string{strings.Repeat("a", 64): strings.Repeat("b", 64)}})
	due(0, "while it runs, with other data")
	h.must(wire.CmdStopJob, wire.StopJob{Job: job})
	due(1, "once it has ended, with other data")
	h2 := learned(t)
	h2.must(wire.CmdStopJob, wire.StopJob{Job: h2.retrain()})
	h = h2
	due(0, "once it was tried with these data")
	// The next version was not trained on any erased student's data.
	h.version(2)
	h.must(wire.CmdPromote, wire.Promote{Model: rasch, Version: 2, Stage: wire.Production})
	due(0, "with a successor")
}

func TestDueRetrainings_WaitsForRolloutInProgress(t *testing.T) {
	h := learned(t)
	h.version(2)
	h.start(2, specOf("canary"))
	if due := placement.DueRetrainings(h.s.Read(), h.now); len(due) != 0 {
		t.Errorf("due are %+v", due)
	}
}

// A retraining has the stages of the original job file, with the settings that the version was trained with.
func TestRetrain_UsesOriginalSettingsOnRemainingData(t *testing.T) {
	h := learned(t)
	spec, err := jobfile.ParseSpec("job.yaml", []byte(strings.Replace(weekly, "sha256:forgotten", "events.csv", 1)))
	if err != nil {
		t.Fatal(err)
	}
	m := wire.ModelManifest{
		Model: rasch, Extraction: "positions", Features: "features", Window: 200, Spec: spec.Model, Train: spec.Train, Split: wire.Split{Test: 0.2, Valid: 0.2, Seed: 1},
	}
	m.Spec.Hidden, m.Train.LR, m.Train.Workers = 77, 0.5, jobfile.Workers{}
	h.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "weekly", Kind: "pipeline", Spec: weekly, At: noon}, Stages: []wire.Stage{{Name: "one", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1}}})
	old, _ := h.s.Read().Version(nil, rasch, 1)
	v := *old
	v.Job = "weekly"
	c, err := placement.Retrain(h.s.Read(), &v, m)
	if err != nil {
		t.Fatal(err)
	}
	golden(t, "retrain.txt", listed(c.Stages))
	var set wire.EvaluateSettings
	k := slices.IndexFunc(c.Stages, func(s wire.Stage) bool { return s.Name == "evaluate" })
	if err := json.Unmarshal(c.Stages[k].Settings, &set); err != nil || set.Margin != wire.ForgettingMargin || !set.AllowsChance || set.Gates.Improvement != 0 || set.Quality != wire.QualityPassed {
		t.Errorf("%+v, %v", set, err)
	}
	made, erased, err := placement.ParseStored(&c.Job)
	if err != nil || !erased || made.Model.Hidden != 77 || made.Train.LR != 0.5 || made.Tune.Trials != 0 || made.Deploys() || !strings.Contains(c.Job.Spec, "sha256:forgotten") {
		t.Errorf("%v, erased %v, job file %s", err, erased, c.Job.Spec)
	}
	check, err := placement.VerificationJobFile(&c.Job, m)
	if err != nil {
		t.Fatal(err)
	}
	if spec, err := jobfile.ParseSpec("certificate", []byte(check)); err != nil || spec.Data.Events != placement.RemainingEvents || spec.Register.Model != "" || spec.Train.LR != 0.5 {
		t.Errorf("%v: %s", err, check)
	}
}

func TestRetrain_GatesAllowSmallDropInAUC(t *testing.T) {
	set := wire.EvaluateSettings{Margin: wire.ForgettingMargin, Gates: jobfile.GatesSpec{Accuracy: 0.7}}
	for auc, want := range map[float64]string{0.80: "", 0.7951: "", 0.7949: "margin"} {
		names, text := wire.FailedGates(set.CheckGates(wire.Evaluation{Baseline: 1, Of: wire.Measures{AUC: auc, Accuracy: 0.7}, Against: wire.Measures{AUC: 0.8}}))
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

func TestLearnedModels_ListsStepsMissingForErasureCertificate(t *testing.T) {
	h := learned(t)
	h.must(wire.CmdForgetStudents, wire.ForgetStudents{Students: []wire.ForgottenStudent{{Salt: []byte("s"), ID: "ada"}, {Salt: []byte("s"), ID: "bob"}}})
	expect := func(student, want string) {
		t.Helper()
		for _, f := range h.s.Read().ForgottenStudents(nil) {
			if f.ID != student {
				continue
			}
			if _, missing := placement.LearnedModels(h.s.Read(), f); !strings.Contains(strings.Join(missing, "; "), want) || (want == "") != (len(missing) == 0) {
				t.Errorf("%s: missing is %q, want %q", student, missing, want)
			}
		}
	}
	expect("bob", "files with the student's data")
	h.must(wire.CmdErase, wire.Erase{Students: []string{"ada", "bob"}})
	expect("bob", "") // no model was trained on bob's data
	expect("ada", "rasch@1 is in production")
	job := h.retrain()
	expect("ada", "until job "+job)
	h.must(wire.CmdStopJob, wire.StopJob{Job: job})
	expect("ada", "has not replaced it")
	h.version(2)
	h.must(wire.CmdPromote, wire.Promote{Model: rasch, Version: 2, Stage: wire.Production})
	expect("ada", "about to be deleted")
	h.must(wire.CmdErase, wire.Erase{Learned: []wire.LearnedVersion{{Model: rasch, Version: 1, DropWeights: true}}})
	expect("ada", "")
	if due := placement.DueErasures(h.s.Read(), 9); len(due) != 2 {
		t.Errorf("%d certificates are due, want 2", len(due))
	}
}

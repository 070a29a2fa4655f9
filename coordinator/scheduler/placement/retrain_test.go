package placement_test

import (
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

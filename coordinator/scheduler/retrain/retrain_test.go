package retrain_test

import (
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/retrain"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// submitRetraining submits the retraining job that is due, reduced to one stage, and returns its ID.
func submitRetraining(h *schedulertest.Traffic) string {
	h.T.Helper()
	due := retrain.DueRetrainings(h.Store.Read(), h.Now)
	if len(due) != 1 {
		h.T.Fatalf("%d models are due, want 1", len(due))
	}
	h.Must(wire.CmdSubmitJob, wire.SubmitJob{
		Job:    wire.Job{ID: "weekly", Spec: schedulertest.Weekly},
		Stages: []wire.Stage{{Name: "one", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1}},
	})
	old := *due[0]
	old.Job = "weekly"
	c, err := expand.Retrain(h.Store.Read(), &old, wire.ModelManifest{})
	if err != nil {
		h.T.Fatal(err)
	}
	c.Stages = []wire.Stage{{Name: "one", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1}}
	h.Must(wire.CmdRetrainModel, c)
	if out := h.Apply(wire.CmdRetrainModel, c); out.Code != wire.CodeConflict {
		h.T.Errorf("a second job: %+v", out)
	}
	return c.Job.ID
}

func TestDueRetrainings_DoesNotRepeatRetrainingOnSameData(t *testing.T) {
	h := schedulertest.Learned(t)
	job := submitRetraining(h)
	due := func(want int, when string) {
		t.Helper()
		if got := retrain.DueRetrainings(h.Store.Read(), h.Now); len(got) != want {
			t.Errorf("%s: %d models are due, want %d", when, len(got), want)
		}
	}
	due(0, "while it runs")
	// Another student is erased in the meantime. The remaining data changes, but the job keeps running.
	h.Must(wire.CmdErase, wire.Erase{Replaced: map[string]string{strings.Repeat("a", 64): strings.Repeat("b", 64)}})
	due(0, "while it runs, with other data")
	h.Must(wire.CmdStopJob, wire.StopJob{Job: job})
	due(1, "once it has ended, with other data")
	h2 := schedulertest.Learned(t)
	h2.Must(wire.CmdStopJob, wire.StopJob{Job: submitRetraining(h2)})
	h = h2
	due(0, "once it was tried with these data")
	// The next version was not trained on any erased student's data.
	h.Version(2)
	h.Must(wire.CmdPromote, wire.Promote{Model: schedulertest.Rasch, Version: 2, Stage: wire.Production})
	due(0, "with a successor")
}

func TestDueRetrainings_WaitsForRolloutInProgress(t *testing.T) {
	h := schedulertest.Learned(t)
	h.Version(2)
	h.Start(2, schedulertest.SpecOf("canary"))
	if due := retrain.DueRetrainings(h.Store.Read(), h.Now); len(due) != 0 {
		t.Errorf("due are %+v", due)
	}
}

func TestLearnedModels_ListsStepsMissingForErasureCertificate(t *testing.T) {
	h := schedulertest.Learned(t)
	students := []wire.ForgottenStudent{{Salt: []byte("s"), ID: "ada"}, {Salt: []byte("s"), ID: "bob"}}
	h.Must(wire.CmdForgetStudents, wire.ForgetStudents{Students: students})
	expect := func(student, want string) {
		t.Helper()
		for _, f := range h.Store.Read().ForgottenStudents(nil) {
			if f.ID != student {
				continue
			}
			_, missing := retrain.LearnedModels(h.Store.Read(), f)
			if !strings.Contains(strings.Join(missing, "; "), want) || (want == "") != (len(missing) == 0) {
				t.Errorf("%s: missing is %q, want %q", student, missing, want)
			}
		}
	}
	expect("bob", "files with the student's data")
	h.Must(wire.CmdErase, wire.Erase{Students: []string{"ada", "bob"}})
	expect("bob", "") // no model was trained on bob's data
	expect("ada", "rasch@1 is in production")
	job := submitRetraining(h)
	expect("ada", "until job "+job)
	h.Must(wire.CmdStopJob, wire.StopJob{Job: job})
	expect("ada", "has not replaced it")
	h.Version(2)
	h.Must(wire.CmdPromote, wire.Promote{Model: schedulertest.Rasch, Version: 2, Stage: wire.Production})
	expect("ada", "about to be deleted")
	h.Must(wire.CmdErase, wire.Erase{Learned: []wire.LearnedVersion{{Model: schedulertest.Rasch, Version: 1, DropWeights: true}}})
	expect("ada", "")
	if due := retrain.DueErasures(h.Store.Read(), 9); len(due) != 2 {
		t.Errorf("%d certificates are due, want 2", len(due))
	}
}

package routes_test

import (
	"fmt"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestJobView_TakesEndedTrainingFromTheState(t *testing.T) {
	for name, c := range map[string]struct {
		result wire.TaskResult
		want   string
	}{
		"stopped early": {wire.TaskResult{Result: []byte(`{"epochs": 3, "valid": {"auc": 0.8}}`)}, "3/6 0.8"},
		"extended":      {wire.TaskResult{Result: []byte(`{"epochs": 9, "valid": {"auc": 0.8}}`)}, "9/9 0.8"},
		"skipped":       {wire.TaskResult{Result: []byte(`{"epochs": 3, "valid": {"auc": 0.8}, "skipped": "no new answers"}`)}, "0/0 0"},
		"failed":        {wire.TaskResult{Error: "diverged", Cause: wire.CauseFatal}, "2/6 0.75"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newTrainingBench(t)
			train := wire.Stage{Name: "train", Kind: stagekind.Train, Run: jobfile.Batch, Tasks: 1}
			train.Settings = []byte(`{"train": {"epochs": 6}}`)
			job := wire.Job{ID: "demo-a1", Name: "demo", Kind: "pipeline"}
			b.must(wire.CmdSubmitJob, wire.SubmitJob{Job: job, Stages: []wire.Stage{train}})
			c.result.Task = "demo-a1/train/0"
			c.result.Token = b.place(c.result.Task)
			epochs := []wire.EpochMetrics{{Epoch: 1, ValidAUC: 0.75}, {Epoch: 2, ValidAUC: 0.7}}
			b.must(wire.CmdPutEpochs, wire.PutEpochs{Task: c.result.Task, Token: c.result.Token, Epochs: epochs})
			b.must(wire.CmdTaskResult, c.result)
			checkView := func(when string) {
				j, err := b.api.JobStages(t.Context(), "demo-a1", "1")
				if err != nil {
					t.Fatal(err)
				}
				if got := fmt.Sprintf("%d/%d %g", j.Epoch, j.Epochs, j.ValidAUC); got != c.want {
					t.Errorf("%s: epoch and AUC = %s, want %s", when, got, c.want)
				}
			}
			checkView("without reports")
			if name == "skipped" { // such a stage has no tasks that could report
				return
			}

			late := wire.Progress{Task: c.result.Task, Token: c.result.Token, Epoch: 9, Epochs: 9, ValidAUC: 0.6}
			if err := b.api.Progress(t.Context(), late); err != nil {
				t.Fatal(err)
			}
			checkView("after a late report")
		})
	}
}

package expand_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/wire"
)

// conditionalSearch compares four combinations, of which only adamw with cosine uses all keys.
const conditionalSearch = `train: {lr: 0.01, batch: 32, epochs: 4, weight_decay: 0.01, cycle: 2, cycle_mult: 2}
tune: {trials: 4, lag: 4, sampler: grid, space: {train.optimizer: [adam, adamw], train.schedule: [falling, cosine], train.min_lr: [0.001]}}
`

func TestRetrain_ParsesEveryWinnerOfAConditionalSearchThroughTwoErasures(t *testing.T) {
	_, set := submitStudy(t, conditionalSearch, expand.Run{Level: wire.FeatureLevel})
	trials := startTrials(t, set)
	if len(trials) != 4 {
		t.Fatalf("got %d trials, want 4", len(trials))
	}
	for _, trial := range trials {
		winner, err := trial.Overlay(trial.Params)
		if err != nil {
			t.Fatal(err)
		}
		if got, want := winner.Train.WeightDecay > 0, winner.Train.Optimizer == "adamw"; got != want {
			t.Errorf("%s has a weight decay: %t, want %t", winner.Train.Optimizer, got, want)
		}
		if got, want := winner.Train.Cycle > 0, winner.Train.Schedule == "cosine"; got != want {
			t.Errorf("%s has a cycle: %t, want %t", winner.Train.Schedule, got, want)
		}

		h := schedulertest.Learned(t)
		job := wire.Job{ID: "search", Kind: "pipeline", Spec: schedulertest.ReKTFile + conditionalSearch + "register: {model: rasch}\n"}
		manifest := wire.ModelManifest{Window: 200, Spec: winner.Model, Train: winner.Train}
		for erasure := range 2 {
			h.Must(wire.CmdSubmitJob, wire.SubmitJob{Job: job, Stages: []wire.Stage{schedulertest.Stage("s", jobfile.Batch, 1)}})
			old, _ := h.Store.Read().Version(nil, schedulertest.Rasch, 1)
			version := *old
			version.Job = job.ID
			retraining, err := expand.Retrain(h.Store.Read(), &version, manifest)
			if err != nil {
				t.Fatalf("erasure %d after %s with %s: %v", erasure+1, winner.Train.Optimizer, winner.Train.Schedule, err)
			}
			job = retraining.Job
		}
	}
}

func TestSubmit_AcceptsKeysThatOnlySomeTrialsUse(t *testing.T) {
	for _, keys := range []string{
		"train: {weight_decay: 0.1}\ntune: {trials: 2, space: {train.optimizer: [adamw]}}",
		"train: {optimizer: adamw}\ntune: {trials: 2, space: {train.optimizer: [adamw, adam], train.weight_decay: [0.1]}}",
		"train: {schedule: cosine, cycle: 2}\ntune: {trials: 2, space: {train.schedule: [cosine, constant]}}",
	} {
		if _, err := expand.Submit(schedulertest.ReKTFile+keys, expand.Run{Level: wire.FeatureLevel}); err != nil {
			t.Errorf("%q: got %v, want no error", keys, err)
		}
	}
}

package evaluate

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/worker/budget"
	"cohort/worker/train"
	"cohort/worker/train/traintest"
)

func TestPartsAtOnce_UsesAllThreadsWithinTheMemoryBudget(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ threads, answers, want int }{
		{1, 0, 1}, {2, 200_000_000, 2}, {16, 2_000_000, 16}, {64, 20_000_000, 8}, {64, 200_000_000, 4},
	} {
		if got := partsAtOnce(nil, c.threads, c.answers); got != c.want {
			t.Errorf("%d threads, %d answers: got %d parts, want %d", c.threads, c.answers, got, c.want)
		}
	}
}

func TestStages_ResultsDoNotDependOnCores(t *testing.T) {
	t.Parallel()
	r, s := newRound(t, 1, nil), traintest.Settings()
	s.Train.Epochs = 1
	events := eventsOf(traintest.NewStudents(80), true, true)
	for k := range events {
		events[k].ID = fmt.Sprint("a", k)
	}
	env := r.env(0)
	env.Shards = r.store(events)
	trained, err := train.Train(t.Context(), env, r.assignment(0, s))
	if err != nil {
		t.Fatal(err)
	}
	set := wire.TestSettings{Window: s.Window, Split: s.Split, Model: s.Model, Train: s.Train, Baselines: true}
	for kind, settings := range map[stagekind.Kind]any{stagekind.Test: set, stagekind.Evaluate: wire.EvaluateSettings{TestSettings: set}} {
		a := r.assignment(0, settings)
		traintest.SetKind(&a, kind)
		a.Stage.Inputs["weights"] = trained.Outputs["weights"]
		var results [2]wire.TaskResult
		for k, cores := range []int{1, 5} {
			a.Task.Granted.Cores = cores
			if results[k], err = Tasks().Run(t.Context(), env, a); err != nil {
				t.Fatal(err)
			}
		}
		if d := cmp.Diff(results[0], results[1]); d != "" {
			t.Errorf("%s (-1 core +5 cores): %s", kind, d)
		}
	}
}

func TestPartsAtOnce_FollowsTheWorkersMemory(t *testing.T) {
	t.Parallel()
	for limitMB, want := range map[int64]int{384: partsInEstimate, 2048: 14, 1 << 16: 64} {
		if got := partsAtOnce(budget.New(limitMB<<20), 64, 2_000_000); got != want {
			t.Errorf("%d MiB: got %d parts, want %d", limitMB, got, want)
		}
	}
}

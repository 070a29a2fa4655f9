package evaluate

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/support/panics"
	"cohort/worker/budget"
	"cohort/worker/train"
	"cohort/worker/train/traintest"
)

// partsOf returns parts of equal cost.
func partsOf(functions ...func() error) (parts []part) {
	for _, f := range functions {
		parts = append(parts, part{compute: f})
	}
	return parts
}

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

func TestRunParallel_StartsCostlyPartsFirst(t *testing.T) {
	t.Parallel()
	var parts []part
	var started []int
	for _, cost := range []int{1, 3, 2} {
		parts = append(parts, part{cost: cost, compute: func() error {
			started = append(started, cost)
			return fmt.Errorf("cost %d", cost)
		}})
	}
	err := runParallel(t.Context(), 1, parts)
	if want := []int{3, 2, 1}; !slices.Equal(started, want) || err == nil || err.Error() != "cost 1" {
		t.Errorf("got the order %v and the error %v, want %v and the first part's error", started, err, want)
	}
}

func TestRunParallel_ReturnsFirstErrorInOrder(t *testing.T) {
	t.Parallel()
	first, secondEnded := errors.New("first"), make(chan struct{})
	err := runParallel(t.Context(), 2, partsOf(
		func() error { <-secondEnded; return first },
		func() error { return errors.New("second") },
		func() error { close(secondEnded); return nil },
	))
	if !errors.Is(err, first) {
		t.Errorf("got %v, want %v", err, first)
	}
}

func TestRunParallel_StaysWithinCores(t *testing.T) {
	t.Parallel()
	for _, cores := range []int{0, 1, 3} {
		var running atomic.Int32
		check := func() error {
			defer running.Add(-1)
			if n := int(running.Add(1)); n > max(cores, 1) {
				return fmt.Errorf("%d functions run on %d cores", n, cores)
			}
			runtime.Gosched()
			return nil
		}
		if err := runParallel(t.Context(), cores, slices.Repeat(partsOf(check), 50)); err != nil {
			t.Error(err)
		}
	}
}

func TestRunParallel_ReportsPanicAndCancellation(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(panics.WithReporter(t.Context(), func(*panics.Error) {}))
	fail := func() error { panic("test") }
	if _, ok := errors.AsType[*panics.Error](runParallel(ctx, 1, partsOf(fail))); !ok {
		t.Error("a panic did not become a *panics.Error")
	}
	cancel()
	if err := runParallel(ctx, 1, partsOf(fail)); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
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
		a.Stage.Kind, a.Stage.Code, a.Stage.Inputs["weights"] = kind, stagekind.VersionAt(kind, featurelevel.AnswerIDs), trained.Outputs["weights"]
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

package evaluate

import (
	"context"
	"errors"
	"math"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/worker/task"
	"cohort/worker/team"
	"cohort/worker/train"
	"cohort/worker/train/traintest"
)

func TestEvaluate_HasAnalyticIntervalsAndTeamsFromTheirLevelOn(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, nil)
	s := traintest.Settings()
	s.Train.Epochs = 1
	s.Split.Test = 0.6
	env := r.env(0)
	env.Shards = r.store(eventsOf(traintest.NewStudents(220), true, true))
	trained, err := train.Train(t.Context(), env, r.assignment(0, s))
	if err != nil {
		t.Fatal(err)
	}
	a := r.assignment(0, wire.EvaluateSettings{TestSettings: wire.TestSettings{Window: s.Window, Split: s.Split, Model: s.Model, Train: s.Train}})
	a.Stage.Kind = stagekind.Evaluate
	a.Stage.Inputs["weights"] = trained.Outputs["weights"]
	isSymmetric := func(e *wire.Evaluation) bool { return math.Abs(e.GainLow+e.GainHigh-2*e.Gain) < 1e-12 }

	// The earlier version must neither request a round nor use the one that it gets.
	a.Stage.Code = stagekind.VersionAt(stagekind.Evaluate, featurelevel.AnalyticIntervals-1)
	elastic := a
	elastic.Stage.Run = jobfile.Elastic
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	alone := env
	alone.Updates = task.NewUpdates(elastic)
	alone.RequestRound = func(*wire.RoundRequest) { cancel() }
	earlier, err := Evaluate(ctx, alone, elastic)
	if err != nil || isSymmetric(earlier.Evaluation) {
		t.Fatalf("earlier version: got %+v and error %v, want a bootstrap interval", earlier.Evaluation, err)
	}

	a.Stage.Code = stagekind.VersionAt(stagekind.Evaluate, featurelevel.AnalyticIntervals)
	want, err := Evaluate(t.Context(), env, a)
	if err != nil {
		t.Fatal(err)
	}
	if e := want.Evaluation; !isSymmetric(e) || e.GainLow >= e.Gain || e.Gain != earlier.Evaluation.Gain {
		t.Errorf("got the gain %v in [%v, %v], want %v in the middle", e.Gain, e.GainLow, e.GainHigh, earlier.Evaluation.Gain)
	}
	results, errs := newElasticStage(r, 3).runAll(a, func(_ int, member task.Env, a wire.Assignment) (wire.TaskResult, error) {
		member.Shards = env.Shards
		return Evaluate(t.Context(), member, a)
	})
	for rank, got := range results {
		if diff := cmp.Diff(want, got); errs[rank] != nil || diff != "" {
			t.Errorf("member %d: error %v (-alone +together):\n%s", rank, errs[rank], diff)
		}
	}
}

func TestRunAlone_StopsWhenRecalled(t *testing.T) {
	t.Parallel()
	a := wire.Assignment{Stage: wire.Stage{Run: jobfile.Elastic}}
	env := task.Env{Updates: task.NewUpdates(a)}
	_, err := team.Alone(t.Context(), env, a, func(ctx context.Context, _ *team.Team) (wire.TaskResult, error) {
		env.Updates.Receive(wire.Assignment{Task: wire.Task{Recalled: "preempted"}})
		<-ctx.Done()
		return wire.TaskResult{}, ctx.Err()
	})
	if recalled, ok := errors.AsType[*train.RecalledError](err); !ok || recalled.Reason != "preempted" {
		t.Errorf("got %v, want a *train.RecalledError with the reason", err)
	}
}

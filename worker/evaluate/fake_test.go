package evaluate

import (
	"context"
	"encoding/json"
	"log/slog"
	"os"
	"sync"
	"syscall"
	"testing"

	"go.uber.org/goleak"

	"cohort/coordinator/wire"
	"cohort/worker/supervise"
	"cohort/worker/task"
	"cohort/worker/train"
	"cohort/worker/train/traintest"
)

func TestMain(m *testing.M) {
	if supervise.Asked(os.Args) { // predictors run under a copy of this binary
		syscall.Exit(supervise.Main(context.Background()))
	}
	goleak.VerifyTestMain(m)
}

// round is a group of training workers that all run in this process. It trains the models that the tests evaluate.
type round struct {
	*traintest.Members
	t        *testing.T
	blobs    *traintest.Blobs
	students *traintest.Students
}

func newRound(t *testing.T, members int, s *traintest.Students) *round {
	t.Helper()
	return &round{Members: traintest.NewMembers(t, members), t: t, blobs: &traintest.Blobs{}, students: s}
}

func (r *round) env(rank int) task.Env {
	return task.Env{
		Blobs: r.blobs, Shards: r.students, Hub: r.Hubs[rank], Dial: traintest.Dial,
		RequestRound: func(*wire.RoundRequest) {}, Progress: func(wire.Progress) {},
		Checkpoint: func(context.Context, wire.Checkpoint) error { return nil },
		Epochs:     func(context.Context, []wire.EpochMetrics, *wire.RoundSteps) error { return nil },
		Logger:     slog.New(slog.DiscardHandler),
	}
}

func (r *round) assignment(rank int, s any) wire.Assignment { return r.Assignment(r.t, rank, s) }

// run trains with all members at the same time.
func (r *round) run(ctx context.Context, s wire.TrainSettings) ([]wire.TaskResult, []error) {
	results, errs := make([]wire.TaskResult, len(r.Hubs)), make([]error, len(r.Hubs))
	var wg sync.WaitGroup
	for rank := range r.Hubs {
		wg.Go(func() { results[rank], errs[rank] = train.Train(ctx, r.env(rank), r.assignment(rank, s)) })
	}
	wg.Wait()
	return results, errs
}

// trainAlone trains a job in a round of one member.
func trainAlone(t *testing.T, s wire.TrainSettings) (*round, wire.TaskResult) {
	t.Helper()
	r := newRound(t, 1, traintest.NewStudents(80))
	results, errs := r.run(t.Context(), s)
	if errs[0] != nil {
		t.Fatal(errs[0])
	}
	return r, results[0]
}

// weightsHash returns the hash of the weights in a training run's result.
func weightsHash(t *testing.T, r wire.TaskResult) string {
	t.Helper()
	var out struct {
		Weights string `json:"weights_sha256"`
	}
	if err := json.Unmarshal(r.Result, &out); err != nil {
		t.Fatal(err)
	}
	return out.Weights
}

package train

import (
	"context"
	"log/slog"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/worker/budget"
	"cohort/worker/cores"
	"cohort/worker/task"
	"cohort/worker/train/traintest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// round is a group of training workers that all run in this process.
type round struct {
	*traintest.Members
	t        *testing.T
	blobs    *traintest.Blobs
	students *traintest.Students
	kind     stagekind.Kind
	memory   *budget.Budget // may be nil
	share    *cores.Share   // may be nil

	mu          sync.Mutex
	checkpoints []wire.Checkpoint
	progress    []wire.Progress
	epochs      []wire.EpochMetrics
	steps       []wire.RoundSteps
	onSave      func(wire.Checkpoint) // called with each checkpoint
	refuse      error                 // error that Checkpoint returns
}

func newRound(t *testing.T, members int, s *traintest.Students) *round {
	t.Helper()
	return &round{Members: traintest.NewMembers(t, members), t: t, blobs: &traintest.Blobs{}, students: s, kind: stagekind.Train}
}

// env returns a member's environment. It leaves Kernels empty, so a job with kernels: auto uses this CPU's fastest
// path.
func (r *round) env(rank int) task.Env {
	return task.Env{
		Blobs: r.blobs, Shards: r.students, Hub: r.Hubs[rank],
		Dial:         traintest.Dial,
		Share:        r.share,
		Memory:       r.memory,
		RequestRound: func(*wire.RoundRequest) {},
		Progress: func(p wire.Progress) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.progress = append(r.progress, p)
		},
		Checkpoint: func(_ context.Context, c wire.Checkpoint) error {
			r.mu.Lock()
			defer r.mu.Unlock()
			if r.onSave != nil {
				r.onSave(c)
			}
			r.checkpoints = append(r.checkpoints, c)
			return r.refuse
		},
		Epochs: func(_ context.Context, epochs []wire.EpochMetrics, steps *wire.RoundSteps) error {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.epochs = append(r.epochs, epochs...)
			if steps != nil {
				r.steps = append(r.steps, *steps)
			}
			return nil
		},
		Logger: slog.New(slog.DiscardHandler),
	}
}

// withPortableKernels returns s with the portable kernels, which give the same weights much more slowly.
func withPortableKernels(s wire.TrainSettings) wire.TrainSettings {
	s.Train.Kernels = "portable"
	return s
}

func (r *round) assignment(rank int, s any) wire.Assignment {
	a := r.Assignment(r.t, rank, s)
	traintest.SetKind(&a, r.kind)
	return a
}

// run trains with all members at the same time.
func (r *round) run(ctx context.Context, s wire.TrainSettings) ([]wire.TaskResult, []error) {
	results, errs := make([]wire.TaskResult, len(r.Hubs)), make([]error, len(r.Hubs))
	var wg sync.WaitGroup
	for rank := range r.Hubs {
		wg.Go(func() { results[rank], errs[rank] = Train(ctx, r.env(rank), r.assignment(rank, s)) })
	}
	wg.Wait()
	return results, errs
}

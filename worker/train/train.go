// Package train runs distributed training tasks. Each task participates in successive training
// rounds together with the other tasks of its stage.
package train

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dkt"
	"cohort/dkt/metric"
	"cohort/kernels"
	"cohort/kernels/cuda"
	"cohort/worker/collective"
)

// InputError says in one line what is wrong with a job's data or settings. A retry does not help.
type InputError struct{ Text string }

func (e *InputError) Error() string { return e.Text }

func inputf(format string, args ...any) error { return &InputError{fmt.Sprintf(format, args...)} }

// Shards gives access to shard sets. Histories returns the set with the given hash and the
// histories of its students, sorted by masked student ID. It may block while it downloads.
type Shards interface {
	Histories(ctx context.Context, set string) (*lake.ShardSet, []dataplane.History, error)
}

// Env is what a task may use. Progress, RequestRound, Checkpoint and Epochs act in the name of the task's
// token: once its lease is lost, they have no effect.
type Env struct {
	Blobs   lake.Blobs
	Shards  Shards
	Hub     *collective.Hub
	Dial    collective.Dial
	Timings collective.Timings
	Version string   // of this program
	Kernels string   // kernel path of this worker, for jobs with train.kernels: auto
	Cores   int      // granted to the task; Run sets it
	Updates *Updates // the assignment's newest version; nil: it never changes
	Logger  *slog.Logger

	// GPU opens a GPU. It adds the worker's kernel cache to the options.
	GPU func(cuda.Options) (cuda.Device, error)
	// RequestRound has this request sent to the leader again and again, until the next call. nil
	// ends that. It never blocks.
	RequestRound func(*wire.RoundRequest)
	// Progress reports progress. It never blocks.
	Progress func(wire.Progress)
	// Checkpoint makes c the stage's newest checkpoint. It blocks until the coordinator has answered.
	Checkpoint func(ctx context.Context, c wire.Checkpoint) error
	// Epochs adds the metrics of epochs to the stage's. It blocks until the coordinator has given a
	// final answer, and returns an error if it has refused them.
	Epochs func(ctx context.Context, epochs []wire.EpochMetrics) error
}

// Function carries out a task of one kind of stage. It returns when the task or ctx has ended.
type Function func(ctx context.Context, env Env, a wire.Assignment) (wire.TaskResult, error)

var functions = map[stagekind.Kind]Function{} //nolint:gochecknoglobals // filled while packages are initialised, then only read

// Handle registers f for the tasks of a kind of stage, and returns the kind. The file of each kind
// calls it once, to initialise a package variable.
func Handle(k stagekind.Kind, f Function) stagekind.Kind {
	functions[k] = f
	return k
}

// Runs reports whether Run can carry out tasks of a kind.
func Runs(k stagekind.Kind) bool { return functions[k] != nil }

// Run carries out a task of a kind for which Runs returns true.
func Run(ctx context.Context, env Env, a wire.Assignment) (wire.TaskResult, error) {
	env.Cores = a.Task.Granted.Cores
	r, err := functions[a.Stage.Kind](ctx, env, a)
	return r, explainOverflow(err)
}

var _ = Handle(stagekind.Train, Train)

// Train carries out a training task: it loads the data, trains in one round after another, and
// stores the best weights.
func Train(ctx context.Context, env Env, a wire.Assignment) (wire.TaskResult, error) {
	j, err := Open(ctx, env, a)
	if err != nil {
		return wire.TaskResult{}, err
	}
	defer j.Close()
	m := newMember(ctx, j, a, nil)
	if err := m.train(ctx); err != nil {
		return wire.TaskResult{}, err
	}
	return j.Finish(ctx, m.st)
}

// CauseOf returns the cause that the coordinator gets for a task's error. It decides whether the
// task is tried again, and whether that uses up a retry.
func CauseOf(err error) wire.Cause {
	if err == nil {
		return wire.CauseNone
	}
	if _, ok := errors.AsType[*collective.PeerLostError](err); ok {
		return wire.CausePeer
	}
	if _, ok := errors.AsType[*RecalledError](err); ok {
		return wire.CauseDrain
	}
	if _, ok := errors.AsType[*dataplane.InputError](err); ok {
		return wire.CauseFatal
	}
	if _, ok := errors.AsType[*InputError](err); ok {
		return wire.CauseFatal
	}
	if _, ok := errors.AsType[*kernels.NonFiniteError](err); ok {
		return wire.CauseFatal // another try would compute the same bits
	}
	for _, fault := range []error{dkt.ErrNoTrain, dkt.ErrNoValid, metric.ErrOneClass, metric.ErrEmpty, collective.ErrDiverged} {
		if errors.Is(err, fault) {
			return wire.CauseFatal
		}
	}
	return wire.CauseTask
}

// SettingsOf decodes a stage's settings.
func SettingsOf[T any](s wire.Stage) (t T, err error) {
	if err := json.Unmarshal(s.Settings, &t); err != nil {
		return t, inputf("invalid settings of stage %s: %v", s.Name, err)
	}
	return t, nil
}

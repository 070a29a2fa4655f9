// Package task defines the interface between a worker and the code of a stage kind: the function that runs a task, and
// the services available to that function.
package task

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/packed"
	"cohort/dataplane/stream"
	"cohort/kernels/cuda"
	"cohort/worker/budget"
	"cohort/worker/collective"
	"cohort/worker/cores"
)

// Func runs a task and returns its outputs and result. It returns when the task finishes or ctx ends. It reports errors
// that a retry cannot fix as a *dataplane.InputError.
type Func func(ctx context.Context, env Env, a wire.Assignment) (wire.TaskResult, error)

// Table maps the stage kinds that a package implements to their functions.
type Table map[stagekind.Kind]Func

// Run calls the function of the assignment's stage kind.
func (t Table) Run(ctx context.Context, env Env, a wire.Assignment) (wire.TaskResult, error) {
	f := t[a.Stage.Kind]
	if f == nil {
		return wire.TaskResult{}, &dataplane.InputError{File: "job file", Text: fmt.Sprintf("this worker cannot run a stage of kind %q", a.Stage.Kind)}
	}
	env.Cores = a.Task.Granted.Cores
	return f(ctx, env, a)
}

// Threads returns how many threads the task may use for its next piece of work, which can use at most demand threads. The
// result changes while the task runs, so long work must ask again.
func (e Env) Threads(demand int) int {
	if e.Share == nil {
		return max(min(e.Cores, demand), 1)
	}
	return e.Share.Threads(demand)
}

// ThreadsWithScratch is like Threads for work that can use any number of threads, each of which takes threadBytes of memory.
func (e Env) ThreadsWithScratch(threadBytes int64) int {
	return e.Threads(e.Memory.MaxThreads(threadBytes))
}

// Env holds the resources and services available to a task. Commit, Checkpoint, Epochs and Ready send the task's
// fencing token, so they have no effect once the task has been revoked.
type Env struct {
	Logger   *slog.Logger
	Progress func(wire.Progress) // never blocks

	// Resources of the worker's machine.
	Version string   // version of this binary
	Kernels string   // the worker's CPU kernels, for jobs with train.kernels: auto
	Cores   int      // cores granted to the task; set by Table.Run
	Dir     string   // absolute path of the parent directory for the work directories of exec stages
	TempDir string   // directory for events that do not fit in memory; empty means the system default
	Exec    []string // allowlist of the programs that exec stages may run
	// ExecTimeout limits the commands whose stage has no timeout. 0 means no limit.
	ExecTimeout time.Duration
	// Share lends the task the worker's idle cores; see Threads. It may be nil.
	Share *cores.Share
	// Memory limits the threads that take scratch memory; see ThreadsWithScratch. It may be nil.
	Memory *budget.Budget
	// CheckKernels returns a *WrongArithmeticError unless the named CPU kernels compute the known answers. It may be nil.
	CheckKernels func(path string) error
	// GPUs describes the worker's GPUs, by ordinal.
	GPUs []wire.GPU
	// ReservesGPUs means that tasks can reserve the machine's GPUs, on this worker or on another worker of its process.
	ReservesGPUs bool
	// GPU opens a GPU. It adds the worker's kernel cache to the options.
	GPU func(cuda.Options) (cuda.Device, error)
	// Background runs a cleanup beside the delivery of the task's result. The worker waits for it. Background may be nil.
	Background func(cleanup func())

	// Access to data.
	Blobs  lake.Blobs
	Shards Shards
	// Derived returns the place for one value that tasks derive from a shard set, after Shards.Histories has loaded the set. The worker
	// keeps the value as long as the set. Derived may be nil.
	Derived func(set string) *atomic.Value
	Stream  func(context.Context) *stream.Conn // returns the stream connection, or nil; without a connection, shards are not published
	// Attempts is the source.Sealer of the cluster's attempt log, or nil if this worker cannot read the log. Naming that type
	// would link the client of every source into each package's tests.
	Attempts func(ctx context.Context, after uint64) ([]dataplane.Segment, error)
	// Forgotten returns the erased students, who must be excluded. If Forgotten is nil, there are none.
	Forgotten func(ctx context.Context) (dataplane.Forgotten, error)

	// Communication with the other members of a training round.
	Hub     *collective.Hub
	Dial    collective.Dial
	Timings collective.Timings
	Updates *Updates // delivers later versions of the assignment; nil if it never changes
	// ReportLinks adds a check of the task's links to its progress reports, until the next call. It never blocks, and may be nil.
	ReportLinks func(wire.Links)
	// WatchPeer makes the worker ping another worker until that worker responds, and report it if it stays unreachable. It never
	// blocks, and may be nil.
	WatchPeer func(node string)

	// Calls to the coordinator.
	Registry Registry
	// Commit stores the task's extraction plan. It returns the plan in effect, which may come from an earlier attempt.
	// reused is true if the coordinator already had the plan's result and has completed the stage.
	Commit func(ctx context.Context, plan string) (effective string, reused bool, err error)
	// RequestRound asks the leader for a new training round, and resends the request until the next call replaces it. A
	// nil request stops the sending. RequestRound never blocks.
	RequestRound func(*wire.RoundRequest)
	// Checkpoint makes c the stage's newest checkpoint. It blocks until the coordinator has responded.
	Checkpoint func(ctx context.Context, c wire.Checkpoint) error
	// Epochs adds the metrics of epochs and the steps of a round to the stage. steps may be nil. It blocks until the coordinator
	// has accepted or rejected them.
	Epochs func(ctx context.Context, epochs []wire.EpochMetrics, steps *wire.RoundSteps) error
	// Ready reports the address at which the task serves, or an empty address when it stops. It blocks like Epochs.
	Ready func(ctx context.Context, addr string) error
}

// Shards gives access to shard sets. Histories returns the set with the given hash and the
// histories of its students, sorted by masked student ID. It may block while it downloads. Tasks share the result, and must not
// modify it.
type Shards interface {
	Histories(ctx context.Context, set string) (*lake.ShardSet, *packed.Histories, error)
}

// Registry is the part of the coordinator's API that a promotion uses. The coordinator checks the gates. The methods
// block until the coordinator responds.
type Registry interface {
	Versions(ctx context.Context, model string) ([]wire.ModelVersion, error)
	Promote(ctx context.Context, p wire.Promote) (wire.Outcome, error)
	StartDeployment(ctx context.Context, model string, r wire.DeployRequest) (wire.Outcome, error)
	// Deployment returns a model's deployment and the Raft index at which it was read. It is a blocking query: it waits
	// briefly for a change that is newer than the given index.
	Deployment(ctx context.Context, model string, index uint64) (wire.DeploymentView, uint64, error)
}

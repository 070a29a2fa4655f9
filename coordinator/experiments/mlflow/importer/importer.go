// Package importer copies experiments, runs, artifacts and models from an MLflow server into a cohort cluster. It runs
// in the command-line client. See DESIGN.md.
package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"cohort/coordinator/experiments/mlflow/tracking"
	"cohort/coordinator/wire"
)

// MaxParallel is the maximum value of Config.Parallel.
const MaxParallel = 64

// Cluster is the destination of an import. *client.Client implements it.
type Cluster interface {
	CallMLflow(ctx context.Context, method, path string, body func() (io.Reader, error), out any) error
}

// Config describes an import.
type Config struct {
	Source    *Source
	Cluster   Cluster
	Parallel  int               // number of runs or models that are copied at the same time
	Overwrite bool              // resolve conflicts in favor of the source
	Rename    map[string]string // new names of experiments and registered models
	Backoff   time.Duration     // pause before the first retry of a request; the default is 250 ms
}

// Importer runs one import.
type Importer struct {
	Config
	stop  context.CancelCauseFunc
	bytes atomic.Int64 // artifact bytes transferred, including transfers in progress

	noLoggedModels sync.Once // ensures that the note about unsupported logged models is added only once

	mu          sync.Mutex
	summary     Summary
	progress    Progress
	relocations map[string]relocation // locations in cohort, keyed by the source's artifact location
	withheld    map[string]error      // by run ID: why the run was not imported
	unlisted    bool                  // some runs or logged models could not be listed, so places is incomplete

	unusedNames map[string]string // the entries of Rename that have not matched yet
}

// New returns an importer.
func New(c Config) *Importer {
	c.Parallel = max(c.Parallel, 1)
	c.Backoff = cmp.Or(c.Backoff, 250*time.Millisecond)
	return &Importer{
		Config: c, relocations: map[string]relocation{}, withheld: map[string]error{}, unusedNames: maps.Clone(c.Rename),
		summary: Summary{Failures: []Remark{}, Notes: []Remark{}},
	}
}

// Run imports everything. Items that cannot be copied are listed in the summary, and do not stop the import. An error
// means that the import stopped early; the summary then covers the work so far.
func (im *Importer) Run(ctx context.Context) (Summary, error) {
	ctx, im.stop = context.WithCancelCause(ctx)
	defer im.stop(nil)
	err := im.checkCluster(ctx)
	if err == nil {
		err = im.checkWorkspaces(ctx)
	}
	if err == nil {
		err = im.copyTracking(ctx)
	}
	if err == nil {
		im.copyRegistry(ctx)
	}
	im.summary.Bytes = im.bytes.Load()
	im.summary.Finished = err == nil && ctx.Err() == nil
	if im.summary.Finished {
		for name := range im.unusedNames {
			im.fail(ctx, "--rename "+name, errors.New("no experiment or registered model with this name was found"))
		}
	}
	for _, remarks := range [][]Remark{im.summary.Failures, im.summary.Notes} {
		slices.SortStableFunc(remarks, func(a, b Remark) int { return cmp.Compare(a.Item, b.Item) })
	}
	return im.summary, cmp.Or(context.Cause(ctx), err)
}

// nameInCohort returns the name under which an experiment or a registered model is imported.
func (im *Importer) nameInCohort(name string) string {
	im.locked(func() { delete(im.unusedNames, name) })
	return cmp.Or(im.Rename[name], name)
}

// checkCluster returns an error if the cluster or the caller's role does not allow imports. It does not retry.
func (im *Importer) checkCluster(ctx context.Context) error {
	_, err := im.readStamps(ctx, "")
	if e, ok := errors.AsType[*wire.Error](err); ok && e.Code == wire.CodeNotFound {
		return errors.New("the server at --addr does not support imports: check that it is a cohort cluster")
	}
	return err
}

// forEach calls do for each item, in parallel, and reports the progress under the name of a phase.
func forEach[T any](ctx context.Context, im *Importer, phase string, items []T, do func(T)) {
	im.locked(func() { im.progress = Progress{Phase: phase, Total: len(items)} })
	var workers errgroup.Group
	workers.SetLimit(im.Parallel)
	for _, item := range items {
		if ctx.Err() != nil {
			break
		}
		workers.Go(func() error {
			do(item)
			im.locked(func() { im.progress.Done++ })
			return nil
		})
	}
	_ = workers.Wait() // no worker returns an error
}

func (im *Importer) locked(f func()) {
	im.mu.Lock()
	defer im.mu.Unlock()
	f()
}

// Progress is the state of a running import.
type Progress struct {
	Phase       string // such as "runs"; empty at the start
	Done, Total int
	Bytes       int64  // artifact bytes transferred in all phases
	Retry       string // the error of a request that is being retried; empty if there is none
}

// Progress returns the state of the import. It may be called from any goroutine while Run is running.
func (im *Importer) Progress() (p Progress) {
	im.locked(func() { p = im.progress })
	p.Bytes = im.bytes.Load()
	return p
}

// Summary is the result of an import.
type Summary struct {
	// Finished is false if the import stopped early.
	Finished         bool  `json:"finished"`
	Experiments      Count `json:"experiments"`
	Runs             Count `json:"runs"`
	LoggedModels     Count `json:"logged_models"`
	Artifacts        Count `json:"artifacts"`
	RegisteredModels Count `json:"registered_models"`
	Versions         Count `json:"model_versions"`
	Points           int64 `json:"metric_points"`  // metric points copied
	Bytes            int64 `json:"artifact_bytes"` // artifact bytes transferred
	// External counts the runs and logged models that keep an artifact location outside cohort.
	External int      `json:"external_locations"`
	Failures []Remark `json:"failures"`
	Notes    []Remark `json:"notes"`
}

// Count counts the items of one kind.
type Count struct {
	Copied    int `json:"copied"`
	Unchanged int `json:"unchanged"`
	Skipped   int `json:"skipped"` // deleted or erased in cohort
	Failed    int `json:"failed"`
}

// Remark says what happened to an item.
type Remark struct {
	Item    string `json:"item"`
	Message string `json:"message"`
}

var (
	errConflict = errors.New("the item was changed both in cohort and on the MLflow server, and cohort's changes were kept: use --overwrite to replace them")
	errErased   = errors.New("skipped, because it comes from a dataset that contained an erased student")
)

// record counts the outcome of an item. count is a field of the summary.
func (im *Importer) record(ctx context.Context, count *Count, item string, verdict tracking.Verdict, err error) {
	if err != nil && ctx.Err() != nil {
		return // the import is stopping, and Run returns the reason
	}
	im.mu.Lock()
	defer im.mu.Unlock()
	switch s := &im.summary; {
	case errors.Is(err, errErased) || verdict == tracking.Erased:
		count.Skipped++
		s.Notes = append(s.Notes, Remark{item, errErased.Error()})
	case err != nil || verdict == tracking.Conflict:
		count.Failed++
		s.Failures = append(s.Failures, Remark{item, cmp.Or(err, errConflict).Error()})
	case verdict == tracking.Deleted:
		count.Skipped++
		s.Notes = append(s.Notes, Remark{item, "skipped, because cohort no longer has its earlier copy or its experiment"})
	case verdict == tracking.Copied:
		count.Copied++
	default:
		count.Unchanged++
	}
}

// fail records the failure of something that is not counted, such as a listing.
func (im *Importer) fail(ctx context.Context, item string, err error) {
	im.record(ctx, &Count{}, item, "", err)
}

func (im *Importer) notef(item, format string, args ...any) {
	im.locked(func() { im.summary.Notes = append(im.summary.Notes, Remark{item, fmt.Sprintf(format, args...)}) })
}

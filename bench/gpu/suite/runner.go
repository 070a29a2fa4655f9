package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// check produces one result.
type check struct {
	name  string // segments separated by slashes; the first is the part
	limit time.Duration
	// group lets adjacent checks with the same value run side by side. A timing has no group, and runs alone.
	group string
	// run fills in the measurements of r. earlier has the results that were complete when the check started.
	run func(ctx context.Context, s shell, earlier results, r *result) error
}

func (c check) part() string {
	part, _, _ := strings.Cut(c.name, "/")
	return part
}

// skipError is the error of a check that does not apply to this machine.
type skipError string

func (e skipError) Error() string { return string(e) }

// errNoGPU ends the run, because no other check can pass.
var errNoGPU = errors.New("there is no usable GPU")

// runner runs checks in order, and reports each result at once.
type runner struct {
	out      string // directory for the logs
	env      []string
	parallel int // maximum number of checks that run at once
	// report is called after each check, with the results of all checks in their order. Calls do not overlap.
	report func(latest result, all results)

	mu      sync.Mutex
	results results
}

// runAll returns a result for each check. Once ctx has ended, it starts no further checks.
func (r *runner) runAll(ctx context.Context, checks []check) results {
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	for _, c := range checks {
		r.results = append(r.results, result{Name: c.name, Status: notRun})
	}
	var running sync.WaitGroup
	slots := make(chan struct{}, r.parallel)
	for k, c := range checks {
		if k > 0 && !mayOverlap(checks[k-1], c) {
			running.Wait()
		}
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			outcome, err := r.runOne(ctx, c)
			if errors.Is(err, errNoGPU) {
				abort(errNoGPU)
			}
			r.record(k, outcome)
		})
	}
	running.Wait()
	return r.results
}

func mayOverlap(a, b check) bool { return a.group != "" && a.group == b.group }

// runOne runs a check within its limit, and returns its result and its error.
func (r *runner) runOne(ctx context.Context, c check) (result, error) {
	if ctx.Err() != nil {
		return result{Name: c.name, Status: notRun, Detail: context.Cause(ctx).Error()}, nil //nolint:nilerr // the check has no error
	}
	ctx, cancel := context.WithTimeoutCause(ctx, c.limit, fmt.Errorf("exceeded its limit of %v", c.limit))
	defer cancel()
	outcome := result{Name: c.name, Status: passed}
	start := time.Now()
	err := r.withShell(c.name, func(s shell) error { return c.run(ctx, s, r.snapshot(), &outcome) })
	outcome.Seconds = time.Since(start).Seconds()
	if err != nil {
		outcome.Status = failed
		outcome.Detail = err.Error()
	}
	if _, ok := errors.AsType[skipError](err); ok {
		outcome.Status = skipped
	}
	return outcome, err
}

// withShell calls f with a shell that has its own log file and temporary directory.
func (r *runner) withShell(name string, f func(shell) error) error {
	log, err := os.Create(filepath.Join(r.out, fileName(name)+".log"))
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "gpu-")
	if err != nil {
		return errors.Join(err, log.Close())
	}
	defer os.RemoveAll(dir) //nolint:errcheck // a failed cleanup does not affect the result
	return errors.Join(f(shell{dir: dir, env: r.env, log: log}), log.Close())
}

// fileName returns the name of a check's files, without an extension.
func fileName(check string) string { return strings.ReplaceAll(check, "/", "-") }

func (r *runner) snapshot() results {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.results)
}

func (r *runner) record(index int, outcome result) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.results[index] = outcome
	r.report(outcome, r.results)
}

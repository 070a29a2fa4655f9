// Package sizing times a job file on a running cluster with several numbers of workers, and recommends a size. The coordinator makes
// the jobs safe for production; see DESIGN.md.
package sizing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

const (
	writeTimeout = 10 * time.Second // of the requests that an interruption must not cancel
	usagePolls   = 15               // how often a finished job is read while its usage is partial
	usagePause   = 200 * time.Millisecond
)

// Cluster is the part of client.Client that a benchmark uses.
type Cluster interface {
	SubmitBenchmark(ctx context.Context, q wire.BenchmarkRequest) (wire.SubmitReply, error)
	Stop(ctx context.Context, id string, s wire.StopRequest) (wire.SubmitReply, error)
	JobStages(ctx context.Context, id, stages string) (wire.JobView, error)
	ListJobs(ctx context.Context, q client.JobQuery) ([]wire.JobView, error)
	Nodes(ctx context.Context) ([]wire.NodeView, error)
}

// Benchmark is a series of jobs that run one after another.
type Benchmark struct {
	Cluster Cluster
	Spec    jobfile.Spec // its files must have been uploaded
	Sizes   []Size
	Epochs  int // replaces train.epochs, unless it is 0
	// Await blocks until a job has ended, and returns an error unless the job has succeeded. size is zero for the job that reads the data.
	Await func(ctx context.Context, job string, size Size) (hadOutage bool, err error)
}

// Run runs the benchmark. After an error, it stops the current job, and the report has the runs that have finished.
func (b Benchmark) Run(ctx context.Context) (*Report, error) {
	r := &Report{Epochs: b.Epochs, Runs: []Run{}}
	err := b.measureAll(ctx, r)
	r.summarize(b.Spec.Train.Precision == "bf16")
	return r, err
}

func (b Benchmark) measureAll(ctx context.Context, r *Report) error {
	text, err := b.Spec.Text()
	if err != nil {
		return err
	}
	q := wire.BenchmarkRequest{Spec: text, Epochs: b.Epochs}
	if !strings.HasPrefix(b.Spec.Data.Events, "dataset:") {
		reading, err := b.measure(ctx, q, Size{})
		if err != nil {
			return err
		}
		r.Reading = &reading
		q = wire.BenchmarkRequest{Input: reading.Job}
	}
	for _, size := range b.Sizes {
		run, err := b.measure(ctx, q, size)
		if err != nil {
			return err
		}
		r.Runs = append(r.Runs, run)
	}
	size, isNeeded := chooseRepeat(r.Runs)
	if !isNeeded {
		return nil
	}
	repeat, err := b.measure(ctx, q, size)
	if err != nil {
		return err
	}
	r.Repeat = &repeat
	return nil
}

// measure runs one job.
func (b Benchmark) measure(ctx context.Context, q wire.BenchmarkRequest, size Size) (Run, error) {
	running, err := b.Cluster.ListJobs(ctx, client.JobQuery{Status: wire.Running, OmitReplicas: true})
	if err != nil {
		return Run{}, err
	}
	q.Workers = size.Workers
	q.GPU = size.trainGPU
	id, err := b.submit(ctx, q)
	if err != nil {
		return Run{}, err
	}
	stopWatching := b.watchNodes(ctx)
	hadOutage, err := b.Await(ctx, id, size)
	readings := stopWatching()
	if err != nil {
		return Run{}, b.stop(ctx, id, err)
	}
	j, err := b.readFinished(ctx, id)
	if err != nil {
		return Run{}, err
	}
	others, err := b.listConcurrent(ctx, j, running)
	if err != nil {
		return Run{}, err
	}
	run := describeRun(j, size)
	run.Disturbances = findDisturbances(j, size, others)
	if hadOutage {
		run.Disturbances = append(run.Disturbances, "the cluster was unreachable for a while")
	}
	verdict := judgeContention(run, describeLoads(j, readings))
	if verdict.disturbance != "" {
		run.Disturbances = append(run.Disturbances, verdict.disturbance)
	}
	run.Unchecked = verdict.unchecked
	return run, nil
}

// submit waits for the job's ID even after an interruption, because the job could otherwise not be stopped.
func (b Benchmark) submit(ctx context.Context, q wire.BenchmarkRequest) (id string, err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer cancel()
	reply, err := b.Cluster.SubmitBenchmark(ctx, q)
	return reply.ID, err
}

// StopError means that a benchmark has ended, but its job may still be running.
type StopError struct {
	Job string
	Err error
}

func (e *StopError) Error() string {
	return fmt.Sprintf(`job %s could not be stopped (%v): run "cohort job stop %[1]s"`, e.Job, e.Err)
}

// stop stops a job unless it has ended. It returns cause, joined with a *StopError if the request fails.
func (b Benchmark) stop(ctx context.Context, id string, cause error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer cancel()
	_, err := b.Cluster.Stop(ctx, id, wire.StopRequest{Reason: "the benchmark was interrupted"})
	refusal, isRefused := errors.AsType[*wire.Error](err)
	if err == nil || (isRefused && refusal.Code == wire.CodeConflict) {
		return cause
	}
	return errors.Join(cause, &StopError{Job: id, Err: err})
}

// readFinished reads a finished job. The members of its last stage report their usage shortly after the job's end.
func (b Benchmark) readFinished(ctx context.Context, id string) (j wire.JobView, err error) {
	isPartial := func(s wire.StageView) bool { return s.Usage != nil && s.Usage.Partial }
	for range usagePolls {
		j, err = b.Cluster.JobStages(ctx, id, "all")
		if err != nil || !slices.ContainsFunc(j.Stages, isPartial) || !sleep.For(ctx, usagePause) {
			break
		}
	}
	return j, err
}

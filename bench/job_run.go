package bench

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// jobFile is the benchmark's job file, without its data section.
const jobFile = `name: bench
model: {kind: rekt}
train: {epochs: 1}
`

// finishedJob holds the fields that the benchmarks need from the output of "cohort job run". Every release prints them.
type finishedJob struct {
	Stages []finishedStage
	Result wire.RawResult
}

// result returns the job's result. Data and Test are empty, and not nil, if the job has ended before their stages.
func (j finishedJob) result() wire.JobResult {
	r := j.Result.Decode()
	r.Data = cmp.Or(r.Data, &wire.ShardResult{})
	r.Test = cmp.Or(r.Test, &wire.Measures{})
	return r
}

type finishedStage struct {
	Name     string
	Started  int64 `json:"started_ms"`
	Ended    int64 `json:"ended_ms"`
	Outputs  map[string]string
	TaskList []finishedTask `json:"task_list"`
}

type finishedTask struct {
	Node    string
	Granted wire.Resources // for the last attempt
}

// usedGPU reports whether a task of the stage had a GPU.
func (s finishedStage) usedGPU() bool {
	return slices.ContainsFunc(s.TaskList, func(t finishedTask) bool { return t.Granted.GPUs.First() != wire.NoGPU })
}

// workers returns the number of workers that ran a task of the stage.
func (s finishedStage) workers() int {
	nodes := map[string]bool{}
	for _, task := range s.TaskList {
		if task.Node != "" {
			nodes[task.Node] = true
		}
	}
	return len(nodes)
}

// stage returns the stage with the given name, or the zero value if there is none.
func (j finishedJob) stage(name string) finishedStage {
	if k := slices.IndexFunc(j.Stages, func(s finishedStage) bool { return s.Name == name }); k >= 0 {
		return j.Stages[k]
	}
	return finishedStage{}
}

// jobRunner returns a function that runs the job with the given binary. The cluster's startup and shutdown are not
// timed.
func (b JobBenchmark) jobRunner(binary string) func(context.Context, sandbox) ([]Metric, JobOutcome, error) {
	return func(ctx context.Context, s sandbox) (_ []Metric, o JobOutcome, err error) {
		if err := os.WriteFile(filepath.Join(s.dir, "job.yaml"), []byte(jobFile+b.mapping().DataSection), 0o600); err != nil {
			return nil, o, err
		}
		cluster, err := startDevCluster(ctx, s, binary, b.Workers)
		if err != nil {
			return nil, o, fmt.Errorf("start a cluster: %w", err)
		}
		stopSampling := samplePeakMemory(cluster.pid)
		start := time.Now()
		out, clientCPU, err := b.runJob(ctx, s, binary, cluster.addr)
		total := time.Since(start)
		peaks := stopSampling()
		clusterCPU, clusterErr := cluster.stop()
		if err != nil {
			return nil, o, fmt.Errorf("run the job: %w", errors.Join(err, clusterErr))
		}
		var job finishedJob
		if err := json.Unmarshal(out, &job); err != nil {
			return nil, o, fmt.Errorf("decode the job: %w", err)
		}
		metrics, err := job.metrics(total, clusterCPU+clientCPU, peaks)
		if b.ImportOnly {
			metrics = job.importMetrics(peaks)
			err = nil
		}
		r := job.result()
		return metrics, JobOutcome{
			Answers: r.Data.Answers, Dataset: job.stage("import").Outputs["dataset"], Shards: job.stage("shard").Outputs["shards"],
			Weights: r.Weights, TestAUC: r.Test.AUC,
		}, err
	}
}

// jobRunArguments returns the arguments with which cohort runs job.yaml and prints the job as JSON.
func jobRunArguments(addr string) []string {
	return []string{"job", "run", "job.yaml", "--addr", addr, "-o", "json", "--quiet"}
}

// runJob runs the job, and returns the job as JSON and the client's CPU time.
func (b JobBenchmark) runJob(ctx context.Context, s sandbox, binary, addr string) ([]byte, time.Duration, error) {
	args := jobRunArguments(addr)
	if !b.ImportOnly {
		return s.output(ctx, binary, args...)
	}
	out, cpu, err := s.output(ctx, binary, append(args, "--detach")...)
	if err != nil {
		return nil, 0, err
	}
	var submitted struct{ ID string }
	if err := json.Unmarshal(out, &submitted); err != nil {
		return nil, 0, fmt.Errorf("decode the submitted job: %w", err)
	}
	out, err = waitForShards(ctx, client.New([]string{addr}, client.Options{}), submitted.ID)
	return out, cpu, err
}

// waitForShards returns a job as JSON once its shard stage is done.
func waitForShards(ctx context.Context, c *client.Client, id string) ([]byte, error) {
	for index := uint64(0); ; {
		job, next, err := c.Job(ctx, id, index, time.Minute)
		switch {
		case err != nil:
			return nil, err
		case slices.ContainsFunc(job.Stages, func(s wire.StageView) bool { return s.Name == "shard" && s.Status == wire.Done }):
			return json.Marshal(job)
		case job.Status.Final():
			return nil, fmt.Errorf("the job ended without shards: %s", job.Reason)
		}
		index = next
	}
}

// seconds returns the time from the start of one stage to the end of another.
func (j finishedJob) seconds(first, last string) float64 {
	return float64(j.stage(last).Ended-j.stage(first).Started) / 1000
}

// importMetrics returns the metrics of a job that was ended after its shard stage.
func (j finishedJob) importMetrics(peaks []memorySample) []Metric {
	imported := j.seconds("import", "shard")
	return append([]Metric{{"ns/op", 1e9 * imported}, {JobImport, imported}}, j.importMemory(peaks)...)
}

// importMemory returns the metric JobImportMemory, or nothing if there are no samples.
func (j finishedJob) importMemory(peaks []memorySample) []Metric {
	if k := slices.IndexFunc(peaks, func(s memorySample) bool { return s.at >= j.stage("shard").Ended }); k >= 0 {
		return []Metric{{JobImportMemory, peaks[k].megabytes}}
	}
	return nil
}

// metrics divides the total time of a job into its parts.
func (j finishedJob) metrics(total, cpu time.Duration, peaks []memorySample) ([]Metric, error) {
	for _, name := range []string{"import", "shard", "train", "test"} {
		if s := j.stage(name); s.Started == 0 || s.Ended == 0 {
			return nil, fmt.Errorf("the job does not report the times of its %s stage", name)
		}
	}
	imported := j.seconds("import", "shard")
	trained := j.seconds("train", "train")
	tested := j.seconds("test", "test")
	metrics := []Metric{
		{"ns/op", float64(total.Nanoseconds())},
		{JobWaiting, max(total.Seconds()-imported-trained-tested, 0)},
		{JobImport, imported},
		{JobTrain, trained},
		{JobTest, tested},
		{JobTotal, total.Seconds()},
		{JobCPU, cpu.Seconds()},
	}
	if r := j.result(); r.Rate > 0 {
		metrics = append(metrics, Metric{JobSteps, float64(r.TrainAnswers) / r.Rate})
	}
	metrics = append(metrics, j.importMemory(peaks)...)
	if len(peaks) > 0 {
		metrics = append(metrics, Metric{JobMemory, peaks[len(peaks)-1].megabytes})
	}
	return metrics, nil
}

package bench

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/kernels/cuda"
)

// PipelineBenchmark times a pipeline with default settings on a new "cohort dev" cluster, from the upload of the event
// log to the first prediction of the deployed model. It ignores Python and ImportOnly.
type PipelineBenchmark struct {
	JobBenchmark
	Kind         string // the value of model.kind; if empty, rekt
	Epochs       int    // the value of train.epochs; with 0, training chooses its length
	TrainWorkers int    // the exact number of workers that train; with 0, train.workers has its default

	Overrides []string // KEY=VALUE settings of the job file, as for "cohort job run --set"
	Exec      []string // programs that exec stages may run
	// KernelCache is an optional directory in which the workers of all runs keep their compiled GPU kernels. It shortens
	// only the clusters' startup, because a starting worker compiles the kernels when it checks its GPUs.
	KernelCache string
}

// pipelineFile is the benchmark's job file, without its model, data and train sections. The thresholds for data quality,
// AUC, accuracy and improvement are off, so that the model of a difficult log is deployed too. They cost no time.
const pipelineFile = `name: bench
kind: pipeline
validate: {completeness: 0, nulls: 1, duplicates: 1, min_class: 0}
register: {model: bench, promote: true}
gates: {auc: 0, accuracy: 0, improvement: 0}
deploy: {replicas: 1}
`

// Run is like [JobBenchmark.Run].
func (b PipelineBenchmark) Run(ctx context.Context, r *JobReport, count int, lines io.Writer, starting func(round int, name string)) error {
	cores := min(b.Threads, r.Machine.Cores)
	programs := []jobProgram{
		{"cohort", r.Cohort, samples{}, b.pipelineRunner(b.Binary, cores)},
		{"compared", r.Compared, samples{}, b.pipelineRunner(b.Compare, cores)},
	}
	if err := b.prepare(ctx, r.Machine, lines); err != nil {
		return err
	}
	if err := b.alternate(ctx, "Pipeline", programs, count, lines, starting); err != nil {
		return err
	}
	r.setPairedRatios()
	return nil
}

// jobFile returns the text of the job file.
func (b PipelineBenchmark) jobFile() []byte {
	var train []string
	if b.Epochs > 0 {
		train = append(train, fmt.Sprintf("epochs: %d", b.Epochs))
	}
	if b.TrainWorkers > 0 { // without a minimum, training would give up the workers that do not make it faster
		train = append(train, fmt.Sprintf("workers: {min: %[1]d, max: %[1]d}", b.TrainWorkers))
	}
	kind := cmp.Or(b.Kind, jobfile.ReKT)
	return fmt.Appendf(nil, "%smodel: {kind: %s}\n%strain: {%s}\n", pipelineFile, kind, b.mapping().DataSection, strings.Join(train, ", "))
}

// pipelineRunner returns a function that runs the pipeline with the given binary, which can use the given number of
// cores. The cluster's startup and shutdown are not timed.
func (b PipelineBenchmark) pipelineRunner(binary string, cores int) func(context.Context, sandbox) ([]Metric, JobOutcome, error) {
	return func(ctx context.Context, s sandbox) ([]Metric, JobOutcome, error) {
		if err := os.WriteFile(filepath.Join(s.dir, "job.yaml"), b.jobFile(), 0o600); err != nil {
			return nil, JobOutcome{}, err
		}
		cluster, err := b.startCluster(ctx, s, binary)
		if err != nil {
			return nil, JobOutcome{}, fmt.Errorf("start a cluster: %w", err)
		}
		run := pipelineRun{cores: cores}
		stopMemory := samplePeakMemory(cluster.pid)
		stopCPU := sampleCPUTime(cluster.pid)
		err = whileGPUsWork(ctx, cluster.addr, func(ctx context.Context) (err error) {
			start := time.Now()
			run.job, run.clientCPU, err = b.runUntilPrediction(ctx, s, binary, cluster.addr)
			run.total = time.Since(start)
			return err
		})
		run.cpu = stopCPU()
		run.peaks = stopMemory()
		stop := cluster.stop
		if err == nil && os.Getenv(cuda.TraceVariable) != "" { // a task writes its trace after it has delivered its result
			stop = cluster.shutDown
		}
		clusterCPU, clusterErr := stop()
		if err != nil {
			return nil, JobOutcome{}, errors.Join(err, clusterErr)
		}
		run.clusterCPU = clusterCPU
		return run.metrics(), run.outcome(), nil
	}
}

// startCluster returns when the workers have checked their GPUs and registered.
func (b PipelineBenchmark) startCluster(ctx context.Context, s sandbox, binary string) (*devCluster, error) {
	if b.KernelCache != "" {
		if err := linkKernelCache(b.KernelCache, filepath.Join(s.dir, clusterDir), b.Workers); err != nil {
			return nil, fmt.Errorf("link the kernel cache: %w", err)
		}
	}
	return startDevCluster(ctx, s, binary, b.Workers, repeatFlag("--exec", b.Exec)...)
}

func repeatFlag(flag string, values []string) (args []string) {
	for _, value := range values {
		args = append(args, flag, value)
	}
	return args
}

// runUntilPrediction runs the job to its end, and then requests one prediction. It returns the job and the client's CPU
// time.
func (b PipelineBenchmark) runUntilPrediction(
	ctx context.Context, s sandbox, binary, addr string,
) (job finishedJob, cpu time.Duration, err error) {
	args := append(jobRunArguments(addr), repeatFlag("--set", b.Overrides)...)
	out, cpu, err := s.output(ctx, binary, args...)
	if err != nil {
		return job, 0, fmt.Errorf("run the job: %w", err)
	}
	if err := json.Unmarshal(out, &job); err != nil {
		return job, 0, fmt.Errorf("decode the job: %w", err)
	}
	if err := requestPrediction(ctx, addr); err != nil {
		return job, 0, fmt.Errorf("request the first prediction: %w", err)
	}
	return job, cpu, nil
}

// requestPrediction asks the deployed model about a student with one answer. The request names the skill by its index,
// so it suits every log.
func requestPrediction(ctx context.Context, addr string) error {
	url := "http://" + strings.TrimPrefix(addr, "http://") + "/invocations"
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(`{"inputs": [[1]]}`))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close() //nolint:errcheck // read only
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", response.Status, bytes.TrimSpace(body))
	}
	return nil
}

// setPairedRatios sets PairedRatios. A metric is left out unless both programs have a positive value in every round.
func (r *JobReport) setPairedRatios() {
	if r.Compared == nil {
		return
	}
	r.PairedRatios = map[string]Spread{}
	for unit, own := range r.Cohort.Metrics {
		other := r.Compared.Metrics[unit]
		if own.Min <= 0 || other.Min <= 0 || len(own.Samples) != len(other.Samples) {
			continue
		}
		ratios := make([]float64, len(own.Samples))
		for round, value := range own.Samples {
			ratios[round] = other.Samples[round] / value
		}
		r.PairedRatios[unit] = spreadOf(ratios)
	}
}

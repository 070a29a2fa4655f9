package bench

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

// Names of a job's metrics, which serve as Metric.Unit. Each name ends in the unit of its value.
const (
	JobWaiting      = "waiting-s" // the upload, and all other time outside the stages
	JobImport       = "import-s"  // the import and shard stages
	JobTrain        = "train-s"
	JobSteps        = "steps-s" // the part of JobTrain spent in training steps, computed from the reported throughput
	JobTest         = "test-s"
	JobTotal        = "total-s"
	JobCPU          = "cpu-s"          // CPU time of the cluster and the client
	JobImportMemory = "import-peak-MB" // peak resident memory of the cluster up to the end of the shard stage
	JobMemory       = "peak-MB"        // peak resident memory of the cluster during the whole job
)

// JobBenchmark times a whole training job as a user runs it: with "cohort job run" on a new "cohort dev" cluster.
// All paths are absolute.
type JobBenchmark struct {
	Binary  string // the cohort binary to measure
	Compare string // optional second cohort binary to compare with
	Python  string // optional Python interpreter that has DuckDB
	Events  string // file or directory of the event log
	Dir     string // working directory, home directory and temporary directory of all processes
	Threads int
	Workers int // number of workers, which share Threads among them

	Mapping *Mapping // describes Events; nil for a simulated log

	Interleaved bool // Events has the columns of simulate.InterleavedHeader
	ImportOnly  bool // end each job after its shard stage, and measure only JobImport and JobImportMemory
}

// JobResult holds the measurements of one program.
type JobResult struct {
	Version string            `json:"version"`
	Metrics map[string]Spread `json:"metrics"` // by unit; metrics that are not known are missing
	JobOutcome
}

// JobOutcome identifies what a job computed. It is empty for DuckDB.
type JobOutcome struct {
	Answers int64   `json:"answers,omitempty"`
	Dataset string  `json:"dataset,omitempty"`
	Shards  string  `json:"shards,omitempty"`
	Weights string  `json:"weights_sha256,omitempty"`
	TestAUC float64 `json:"test_auc,omitempty"`

	// Only a PipelineBenchmark sets the following fields.
	CalibrationError float64  `json:"test_calibration_error,omitempty"`
	Epochs           int      `json:"epochs,omitempty"`
	BestEpoch        int      `json:"best_epoch,omitempty"`
	TrainWorkers     int      `json:"train_workers,omitempty"`         // number of workers that ran a training task
	Stages           []string `json:"stages,omitempty"`                // names of the stages that ran, in the job's order
	GPUStages        []string `json:"gpu_stages,omitempty"`            // names of the stages that had a GPU
	TrainStarted     int64    `json:"train_started_unix_ms,omitempty"` // start of the train stage in the last run
}

// JobReport is the result of a JobBenchmark or a PipelineBenchmark.
type JobReport struct {
	Machine  Machine    `json:"machine"`
	Threads  int        `json:"threads"`
	Workers  int        `json:"workers"`
	Cohort   *JobResult `json:"cohort"`
	Compared *JobResult `json:"compared,omitempty"`
	DuckDB   *JobResult `json:"duckdb,omitempty"`
	// Ratios holds, for each metric, the median of Compared divided by the median of Cohort.
	Ratios map[string]float64 `json:"ratios,omitempty"`
	// PairedRatios holds, for each metric of a PipelineBenchmark, Compared divided by Cohort in each round.
	PairedRatios map[string]Spread `json:"paired_ratios,omitempty"`
	// TimesDuckDB is the median, over the rounds, of cohort's import time (JobImport) divided by DuckDB's.
	TimesDuckDB float64 `json:"times_duckdb,omitempty"`
}

// jobProgram is a program that a JobBenchmark measures.
type jobProgram struct {
	name    string
	result  *JobResult
	samples samples
	run     func(ctx context.Context, s sandbox) ([]Metric, JobOutcome, error)
}

//go:embed peers/import_duckdb.py
var importDuckDB string

// Check verifies that each program runs, and returns a report with their versions but no measurements. It does not need
// the event file.
func (b JobBenchmark) Check(ctx context.Context) (r *JobReport, err error) {
	r = &JobReport{Machine: Describe(), Threads: b.Threads, Workers: b.Workers}
	s := sandbox{b.Dir, b.Threads}
	if r.Cohort, err = askVersion(ctx, s, b.Binary, "version", "-o", "json"); err != nil {
		return nil, fmt.Errorf("cannot run %s: %w", b.Binary, err)
	}
	if b.Compare != "" {
		if r.Compared, err = askVersion(ctx, s, b.Compare, "version", "-o", "json"); err != nil {
			return nil, fmt.Errorf("%s is not a working cohort binary: %w", b.Compare, err)
		}
	}
	if b.Python != "" {
		if r.DuckDB, err = askVersion(ctx, s, b.Python, "-c", importDuckDB); err != nil {
			return nil, fmt.Errorf("%s cannot run DuckDB: %w; use the python of a virtual environment that has the duckdb package", b.Python, err)
		}
	}
	return r, nil
}

// askVersion runs a program that prints its version as JSON.
func askVersion(ctx context.Context, s sandbox, program string, args ...string) (*JobResult, error) {
	out, _, err := s.output(ctx, program, args...)
	if err != nil {
		return nil, err
	}
	var r JobResult
	if json.Unmarshal(out, &r) != nil || r.Version == "" {
		return nil, errors.New("the program did not print its version")
	}
	return &r, nil
}

// Run runs each program count times and adds the measurements to r, which must come from Check. The order is reversed
// after each round, so that no program is always first. Run calls the starting callback before each run, and writes
// each result to the writer in Go's benchmark format.
func (b JobBenchmark) Run(ctx context.Context, r *JobReport, count int, lines io.Writer, starting func(round int, name string)) error {
	programs := []jobProgram{
		{"duckdb", r.DuckDB, samples{}, b.runDuckDB},
		{"cohort", r.Cohort, samples{}, b.jobRunner(b.Binary)},
		{"compared", r.Compared, samples{}, b.jobRunner(b.Compare)},
	}
	if err := b.prepare(ctx, r.Machine, lines); err != nil {
		return err
	}
	if err := b.alternate(ctx, "Job", programs, count, lines, starting); err != nil {
		return err
	}
	r.setRatios()
	return nil
}

// prepare caches the event log, and writes the header of Go's benchmark format.
func (b JobBenchmark) prepare(ctx context.Context, m Machine, lines io.Writer) error {
	if err := cacheLog(ctx, b.Events); err != nil {
		return err
	}
	_, err := io.WriteString(lines, m.header())
	return err
}

// alternate runs count rounds of the programs that have a result, as Run describes. The name of each line begins with
// the title.
func (b JobBenchmark) alternate(
	ctx context.Context, title string, programs []jobProgram, count int, lines io.Writer, starting func(round int, name string),
) error {
	programs = slices.DeleteFunc(programs, func(p jobProgram) bool { return p.result == nil })
	for round := 1; round <= count; round++ {
		for _, p := range programs {
			starting(round, p.name)
			metrics, err := b.measure(ctx, p)
			if err != nil {
				return fmt.Errorf("%s: %w", p.name, err)
			}
			if _, err := io.WriteString(lines, benchmarkLine(title+"/"+p.name, metrics)); err != nil {
				return err
			}
		}
		slices.Reverse(programs)
	}
	return nil
}

// cacheLog reads a file, or the files of a directory, into the page cache, so that the first program to run has no
// disadvantage.
func cacheLog(ctx context.Context, log string) error {
	root, err := filepath.EvalSymlinks(log)
	if err != nil {
		return err
	}
	return filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			_ = cacheFile(ctx, path) // the import reports an unreadable file if it belongs to the log
		}
		return ctx.Err()
	})
}

func cacheFile(ctx context.Context, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // read only
	for err == nil {
		if err = ctx.Err(); err == nil {
			_, err = io.CopyN(io.Discard, f, 1<<24)
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// measure runs a program once in an empty directory, and updates its result.
func (b JobBenchmark) measure(ctx context.Context, p jobProgram) (metrics []Metric, err error) {
	dir, err := os.MkdirTemp(b.Dir, p.name)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if metrics, p.result.JobOutcome, err = p.run(ctx, sandbox{dir, b.Threads}); err != nil {
		return nil, err
	}
	p.samples.add(metrics)
	p.result.Metrics = p.samples.spreads()
	return metrics, nil
}

// runDuckDB converts the events to sorted Parquet.
func (b JobBenchmark) runDuckDB(ctx context.Context, s sandbox) ([]Metric, JobOutcome, error) {
	m := b.mapping()
	parquet := filepath.Join(s.dir, "events.parquet")
	out, _, err := s.output(ctx, b.Python, "-c", importDuckDB, b.Events, parquet, strconv.Itoa(b.Threads), m.Time, m.Student)
	if err != nil {
		return nil, JobOutcome{}, fmt.Errorf("convert %s: %w; --duckdb-python needs a CSV, JSON or Parquet file with the columns %q and %q",
			b.Events, err, m.Student, m.Time)
	}
	var seconds float64
	if err := json.Unmarshal(out, &seconds); err != nil {
		return nil, JobOutcome{}, fmt.Errorf("decode the duration: %w", err)
	}
	return []Metric{{"ns/op", 1e9 * seconds}, {JobImport, seconds}}, JobOutcome{}, nil
}

// setRatios sets TimesDuckDB and Ratios. A ratio is left out unless its measurements are positive.
func (r *JobReport) setRatios() {
	if r.DuckDB != nil && r.DuckDB.Metrics[JobImport].Min > 0 {
		var ratios []float64
		for round, seconds := range r.DuckDB.Metrics[JobImport].Samples {
			ratios = append(ratios, r.Cohort.Metrics[JobImport].Samples[round]/seconds)
		}
		r.TimesDuckDB = median(ratios)
	}
	if r.Compared == nil {
		return
	}
	r.Ratios = map[string]float64{}
	for unit, own := range r.Cohort.Metrics {
		if other := r.Compared.Metrics[unit]; own.Median > 0 && other.Median > 0 {
			r.Ratios[unit] = other.Median / own.Median
		}
	}
}

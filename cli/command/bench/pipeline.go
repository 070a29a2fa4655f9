package bench

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strconv"

	"github.com/urfave/cli/v2"

	"cohort/bench"
	"cohort/cli/exitcode"
	"cohort/coordinator/jobfile"
)

func (p *program) benchPipelineCommand() *cli.Command {
	flags := []cli.Flag{
		&cli.StringFlag{Name: "kind", Value: jobfile.ReKT, Usage: "`KIND` of model: dkt or rekt"},
		&cli.IntFlag{Name: "students", Value: 42_000, Usage: "simulate `N` students, with about 60 answers each"},
		&cli.IntFlag{Name: "epochs", Usage: "train for `N` epochs", DefaultText: "training chooses its length"},
		&cli.StringFlag{Name: "compare", Usage: "also run the pipeline with this cohort `BINARY`, and print the ratios"},
		&cli.IntFlag{Name: "count", Value: 1, Usage: "run each program `N` times in alternation, and print medians"},
		&cli.IntFlag{Name: "threads", Value: runtime.GOMAXPROCS(0), Usage: "use `N` threads for each program"},
		&cli.IntFlag{Name: "workers", Value: 2, Usage: "start the cluster with `N` workers; if you set this flag, all of them train"},
		&cli.StringSliceFlag{Name: "override", Usage: "override a key of the pipeline with `KEY=VALUE`, such as train.gpu=1 (repeatable)"},
		&cli.StringSliceFlag{Name: "exec", Usage: "allow the \"exec\" stages of an override to run the program at `PATH` (repeatable)"},
		&cli.StringFlag{Name: "kernel-cache", Usage: "keep compiled GPU kernels in `DIR`, so that later clusters start sooner"},
	}
	flags = append(flags, eventsFlags("instead of simulated students, use")...)
	c := p.CommandWithFormats("pipeline", "", "benchmark a default pipeline, from an event log to the first prediction",
		flags, p.benchPipeline, "table", "lines", "json")
	c.Description = `Starts a temporary "cohort dev" cluster, runs a pipeline that trains, registers and deploys a
model with default settings, and then requests one prediction. The thresholds for data quality, AUC
and accuracy are off. Each run has a new cluster, which does not use your configuration. The default
log has 2.5 million answers.

The cluster gets only the environment variables LD_LIBRARY_PATH, CUDA_* and COHORT_GPU_*. Its
startup, which compiles the GPU kernels and checks the GPUs, is not timed. The command fails if a
worker suspends a GPU.

Without --workers, the cluster has two workers, and the model trains on one worker, as in a default
job. With --workers N, the model trains on N workers, which share this machine's threads. Only
the first worker offers GPUs, so train.gpu=1 then needs N GPUs and N cores on that worker.

The cluster's CPU time is sampled every 20 ms (on Linux only), and divided equally among the stages
that are running. It is therefore an estimate for stages that overlap. CPU time and peak memory include
the coordinator. With -o lines, the command prints each run in Go's benchmark format.`
	return c
}

func (p *program) benchPipeline(c *cli.Context) error {
	const maxEpochs = 1000
	epochs := c.Int("epochs")
	if c.IsSet("epochs") && (epochs < 1 || epochs > maxEpochs) {
		return exitcode.Usagef("--epochs is %d; it must be from 1 to %d", epochs, maxEpochs)
	}
	kind := c.String("kind")
	if kind != jobfile.DKT && kind != jobfile.ReKT {
		return exitcode.Usagef("--kind %q is unknown, want dkt or rekt", kind)
	}
	run := func(ctx context.Context, b bench.JobBenchmark, r *bench.JobReport) error {
		pipeline := bench.PipelineBenchmark{
			JobBenchmark: b, Kind: kind, Epochs: epochs,
			Overrides: c.StringSlice("override"), Exec: c.StringSlice("exec"), KernelCache: c.String("kernel-cache"),
		}
		if c.IsSet("workers") {
			pipeline.TrainWorkers = b.Workers
		}
		return pipeline.Run(ctx, r, c.Int("count"), p.benchLines(), p.announceRun(c))
	}
	printTable := func(r *bench.JobReport) error { return p.printPipelineBenchmark(c, r) }
	return p.benchOnDevCluster(c, run, printTable)
}

// printPipelineBenchmark prints the times of the stages, and then the results of the whole pipeline.
func (p *program) printPipelineBenchmark(c *cli.Context, r *bench.JobReport) error {
	p.printDevClusterHeading(c, r, fmt.Sprintf("A %s pipeline, from the upload to the first prediction", c.String("kind")))
	for _, table := range [][][]string{
		pipelineStageRows(r, "WALL TIME", bench.StageWall, bench.JobTotal),
		pipelineStageRows(r, "CPU TIME", bench.StageCPU, bench.JobCPU),
		pipelineResultRows(r),
	} {
		p.Printf("\n")
		if err := p.PrintRows(table); err != nil {
			return err
		}
	}
	p.Printf("\nStages can overlap. CPU time is sampled every 20 ms, and divided equally among the running stages.\n")
	if r.Compared != nil {
		same := map[bool]string{true: "the same", false: "different"}
		p.Printf("RATIO is COMPARED divided by COHORT: the median and range of the pairs.\n%s\nThe weights are %s.\n",
			ratioDirection, same[r.Compared.Weights == r.Cohort.Weights])
	}
	return nil
}

// pipelineStageRows returns a table of one kind of time. unitOf returns the name of a stage's metric, and total is the
// name of the metric of the whole pipeline.
func pipelineStageRows(r *bench.JobReport, title string, unitOf func(stage string) string, total string) [][]string {
	rows := [][]string{pipelineHeader(r, title)}
	for _, stage := range pipelineStages(r) {
		rows = append(rows, pipelineMetricRow(r, stage, unitOf(stage)))
	}
	rows = append(rows, pipelineMetricRow(r, "outside the stages", unitOf(bench.PipelineOutside)))
	return append(rows, pipelineMetricRow(r, "total", total))
}

// pipelineStages returns the names of the stages that either program ran.
func pipelineStages(r *bench.JobReport) []string {
	stages := slices.Clone(r.Cohort.Stages)
	if r.Compared == nil {
		return stages
	}
	for _, stage := range r.Compared.Stages {
		if !slices.Contains(stages, stage) {
			stages = append(stages, stage)
		}
	}
	return stages
}

func pipelineResultRows(r *bench.JobReport) [][]string {
	outcomeRow := func(name string, format func(*bench.JobResult) string) []string {
		if r.Compared == nil {
			return []string{name, format(r.Cohort)}
		}
		return []string{name, format(r.Cohort), format(r.Compared), "-"}
	}
	return [][]string{
		pipelineHeader(r, "RESULT"),
		pipelineMetricRow(r, "cores busy", bench.PipelineBusy),
		pipelineMetricRow(r, "peak memory", bench.JobMemory),
		outcomeRow("training workers", func(o *bench.JobResult) string { return strconv.Itoa(o.TrainWorkers) }),
		outcomeRow("epochs", func(o *bench.JobResult) string { return strconv.Itoa(o.Epochs) }),
		outcomeRow("best epoch", func(o *bench.JobResult) string { return strconv.Itoa(o.BestEpoch) }),
		outcomeRow("test AUC", func(o *bench.JobResult) string { return fmt.Sprintf("%.4f", o.TestAUC) }),
		outcomeRow("calibration error", func(o *bench.JobResult) string { return fmt.Sprintf("%.4f", o.CalibrationError) }),
	}
}

func pipelineHeader(r *bench.JobReport, title string) []string {
	if r.Compared == nil {
		return []string{title, "COHORT"}
	}
	return []string{title, "COHORT", "COMPARED", "RATIO"}
}

func pipelineMetricRow(r *bench.JobReport, name, unit string) []string {
	row := []string{name, formatJobMetric(r.Cohort, unit)}
	if r.Compared == nil {
		return row
	}
	ratio := "-"
	if s, ok := r.PairedRatios[unit]; ok {
		ratio = fmt.Sprintf("%.2f (%.2f to %.2f)", s.Median, s.Min, s.Max)
	}
	return append(row, formatJobMetric(r.Compared, unit), ratio)
}

// Package bench implements "cohort bench", which runs the benchmarks.
package bench

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/bench"
	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/interruption"
	"cohort/cli/session"
	"cohort/coordinator/jobfile"
	"cohort/dkt/simulate"
)

type program struct{ *session.Session }

// Command returns the command "cohort bench".
func Command(s *session.Session) *cli.Command { return (&program{s}).benchCommand() }

func (p *program) benchCommand() *cli.Command {
	forUsers := session.InCategory("Benchmarks for users",
		p.benchClusterCommand(), p.benchPipelineCommand(), p.benchJobCommand(), p.benchTrainCommand(),
		p.benchServeCommand(), p.benchSecureCommand(),
	)
	forContributors := session.InCategory("Benchmarks for contributors",
		p.benchStepCommand(), p.benchKernelsCommand(), p.benchAllreduceCommand(), p.benchDataCommand(), p.benchSchedulerCommand(),
		p.benchPeersCommand(),
	)
	return &cli.Command{
		Name: "bench", Usage: "run performance benchmarks on your cluster or on this machine", HideHelp: true,
		Subcommands: append(forUsers, forContributors...),
	}
}

func benchFlags(more ...cli.Flag) []cli.Flag {
	return append(more,
		&cli.IntFlag{Name: "count", Value: 5, Usage: "run each benchmark `N` times, alternating between the benchmarks"},
		&cli.IntFlag{Name: "threads", Value: runtime.GOMAXPROCS(0), Usage: "use `N` threads"},
	)
}

func gpuFlags() []cli.Flag {
	return []cli.Flag{
		&cli.BoolFlag{Name: "gpu", Usage: "run on the first GPU (requires a binary built with \"make build-gpu\")"},
		&cli.BoolFlag{Name: "bf16", Usage: "use bf16 for the matrix multiplications of dkt models (train.precision: bf16)"},
	}
}

// deviceOf returns the threads, device and precision that the flags select for a benchmark.
func deviceOf(c *cli.Context) bench.Hardware {
	return bench.Hardware{Threads: c.Int("threads"), GPU: c.Bool("gpu"), BF16: c.Bool("bf16")}
}

func hiddenFlag() cli.Flag {
	return session.NewListFlag("hidden", "100,200,256", "comma-separated hidden `SIZES` of the model")
}

func kindFlag() cli.Flag {
	return &cli.StringFlag{Name: "kind", Value: jobfile.DKT, Usage: "`KIND` of model, dkt or rekt; for rekt, --hidden defaults to 32"}
}

// rektItems is the number of items in a simulated rekt model.
const rektItems = 9000

// benchLoads returns the benchmark workloads for each size in --hidden, for the model kind that --kind selects.
func benchLoads(c *cli.Context, of ...func(hidden int) bench.Load) ([]bench.Load, error) {
	kind := c.String("kind")
	if kind != jobfile.DKT && kind != jobfile.ReKT {
		return nil, exitcode.Usagef("--kind %q is unknown, want dkt or rekt", kind)
	}
	sizes, err := sizesOf(c, "hidden")
	if err != nil {
		return nil, err
	}
	if kind == jobfile.ReKT && !c.IsSet("hidden") {
		sizes = []int{32}
	}
	var all []bench.Load
	for _, h := range sizes {
		for _, load := range of {
			l := load(h)
			if kind == jobfile.ReKT {
				l = l.ReKT(rektItems)
			}
			all = append(all, l)
		}
	}
	return all, nil
}

func (p *program) benchKernelsCommand() *cli.Command {
	batch := session.NewListFlag("batch", "64", "comma-separated batch `SIZES`")
	flags := benchFlags(append(gpuFlags(), kindFlag(), hiddenFlag(), batch)...)
	c := p.benchSubcommand("kernels", "benchmark each phase of a training step with each kernel implementation", flags, p.benchKernels)
	c.Description = "The benchmark uses synthetic data with 124 skills. Every sequence has 200 steps, so batches have no padding.\n\n" + benchFormat
	return c
}

func (p *program) benchKernels(c *cli.Context) error {
	of, err := benchLoads(c, bench.Dense)
	if err != nil {
		return err
	}
	batches, err := sizesOf(c, "batch")
	if err != nil {
		return err
	}
	var loads []bench.Load
	for _, l := range of {
		name := l.Name
		for _, b := range batches {
			if c.IsSet("batch") && l.Batch != b {
				l.Batch = b
				l.Name = fmt.Sprintf("%s/B=%d", name, b)
			}
			loads = append(loads, l)
		}
	}
	scenarios, done, err := bench.Kernels(loads, deviceOf(c))
	if err != nil {
		return err
	}
	defer done()
	return p.benchRun(c, scenarios, caption{
		subject: fmt.Sprintf("The phases of one training step of a %s model, %s", c.String("kind"), describeDevice(deviceOf(c))),
		data:    fmt.Sprintf("one batch of simulated sequences of %d answers each, with %d skills", of[0].Steps, of[0].Shape.Skills),
		legend:  "TIME is the duration of the phase. A row begins with the kernels' instruction set. " + peakLegend(c),
	})
}

// peakLegend explains the percentage of the peak, or its absence.
func peakLegend(c *cli.Context) string {
	if c.Bool("bf16") {
		return "No percentage of the hardware's peak is shown, because the peak is measured in fp32."
	}
	return "The peak is the hardware's maximum rate of fp32 arithmetic, measured in the same run."
}

func (p *program) benchTrainCommand() *cli.Command {
	flags := benchFlags(append(append(logFlags("also benchmark an epoch on"), gpuFlags()...), kindFlag(), hiddenFlag(),
		&cli.IntFlag{Name: "skills", Value: 124, Usage: "simulate `N` skills"},
		&cli.BoolFlag{Name: "direct", Usage: "feed one-hot inputs to the LSTM instead of embeddings (model.embed: direct)"},
		&cli.BoolFlag{Name: "lazy", Usage: "use lazy Adam, which updates only the embedding rows in each batch (train.lazy)"},
		&cli.IntFlag{Name: "sequences", Value: 512, Usage: "use `N` sequences per simulated epoch"},
		&cli.IntFlag{Name: "batch", Usage: "use `N` sequences per step, and at least 8 steps per epoch; a rekt job on a large log uses 1280 (default: 64 for dkt, 32 for rekt)"},
	)...)
	c := p.benchSubcommand("train", "benchmark a training epoch, including the optimizer and validation", flags, p.benchTrain)
	c.Description = "Trains on both dense (fixed-length) and ragged (variable-length) sequences, and reports where the time is spent.\n\n" + benchFormat
	return c
}

func (p *program) benchTrain(c *cli.Context) error {
	if c.Int("skills") < 1 || c.Int("sequences") < 5 {
		return exitcode.Usagef("--skills must be at least 1, and --sequences must be at least 5")
	}
	const maxBatch, minSteps = 1280, 8
	batch := c.Int("batch")
	if c.IsSet("batch") && (batch < 1 || batch > maxBatch) {
		return exitcode.Usagef("--batch is %d; it must be between 1 and %d", batch, maxBatch)
	}
	sized := func(load func(int) bench.Load) func(int) bench.Load {
		return func(hidden int) bench.Load {
			l := load(hidden)
			l.Shape.Skills = c.Int("skills")
			if c.Bool("direct") {
				l.Shape.Embed = 0
			}
			return l
		}
	}
	loads, err := benchLoads(c, sized(bench.Dense), sized(bench.Ragged))
	if err != nil {
		return err
	}
	log, err := p.importBenchLog(c)
	if err != nil {
		return err
	}
	newLogEpoch := bench.NewLogEpoch
	if c.String("kind") == jobfile.ReKT {
		newLogEpoch = bench.NewReKTLogEpoch
	}
	var epochs []bench.Epoch
	for k, l := range loads {
		e, err := bench.NewEpoch(l, max(c.Int("sequences"), minSteps*batch))
		if err != nil {
			return err
		}
		epochs = append(epochs, e)
		if log.Events == "" || k%2 == 0 { // loads come in pairs of one size; add the real log's epoch once, after each pair
			continue
		}
		if e, err = newLogEpoch(c.Context, log, l.Shape.Hidden); err != nil {
			return err
		}
		epochs = append(epochs, e)
	}
	for k := range epochs {
		epochs[k].Config.Lazy = c.Bool("lazy")
		if batch > 0 {
			epochs[k].Config.Batch = batch
			epochs[k].Name += fmt.Sprintf("/B=%d", batch)
		}
	}
	scenarios, done, err := bench.Train(epochs, deviceOf(c))
	if err != nil {
		return err
	}
	defer done()
	return p.benchRun(c, scenarios, trainCaption(c, epochs))
}

// trainCaption describes the table of "bench train". The epochs of each hidden size have a fixed length, varying lengths, and
// optionally the sequences of a log, in that order.
func trainCaption(c *cli.Context, epochs []bench.Epoch) caption {
	answers := func(k int) string { return humanize.GroupDigits(epochs[k].Data.Train.Answers()) }
	subject := fmt.Sprintf("One training epoch of a %s model, %s, with batches of %s",
		c.String("kind"), describeDevice(deviceOf(c)), humanize.Plural(epochs[0].Config.Batch, "sequence"))
	if c.Bool("direct") {
		subject += ", one-hot inputs"
	}
	if c.Bool("lazy") {
		subject += ", lazy Adam"
	}
	data := fmt.Sprintf("simulated sequences with %s: %s answers at a fixed length, and %s answers at varying lengths",
		humanize.Plural(c.Int("skills"), "skill"), answers(0), answers(1))
	if c.String("events") != "" {
		data += fmt.Sprintf("; %s training answers of %s", answers(2), describeEvents(c, ""))
	}
	legend := "TIME includes the validation, and answers/s excludes it. The sequences differ in their number of answers, " +
		"so compare rows by answers/s: higher is faster. "
	return caption{subject: subject, data: data, legend: legend + peakLegend(c)}
}

func (p *program) benchDataCommand() *cli.Command {
	d := simulate.DefaultConfig()
	flags := benchFlags(
		&cli.IntFlag{Name: "students", Value: d.Students, Usage: "simulate `N` students"},
		&cli.IntFlag{Name: "skills", Value: d.Skills, Usage: "simulate `N` skills"},
		&cli.IntFlag{Name: "answers", Value: d.Answers, Usage: "simulate an average of `N` answers per student"},
		&cli.Int64Flag{Name: "rows", Usage: "generate `N` rows, simulating as many students as needed", DefaultText: "determined by --students"},
	)
	c := p.benchSubcommand("data", "benchmark the data pipeline from CSV through Parquet to shards", flags, p.benchData)
	c.Description = benchFormat
	return c
}

func (p *program) benchData(c *cli.Context) error {
	config := simulate.DefaultConfig()
	config.Students = c.Int("students")
	config.Skills = c.Int("skills")
	config.Answers = c.Int("answers")
	if err := config.Validate(); err != nil {
		return exitcode.Usagef("%s", strings.ReplaceAll(err.Error(), "\n", "; "))
	}
	if c.Int64("rows") < 0 {
		return exitcode.Usagef("--rows is %d, want at least 1", c.Int64("rows"))
	}
	dir, err := os.MkdirTemp("", "cohort-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // a failed cleanup does not affect the results
	scenarios, err := bench.Data(c.Context, config, c.Int64("rows"), dir)
	if err != nil {
		return err
	}
	size := fmt.Sprintf("%s with about %d answers each", humanize.Plural(config.Students, "student"), config.Answers)
	if c.Int64("rows") > 0 {
		size = humanize.GroupDigits(c.Int64("rows")) + " answers"
	}
	return p.benchRun(c, scenarios, caption{
		subject: "Preparation of training data, from a CSV file through Parquet to shards",
		data:    fmt.Sprintf("a simulated log of %s, and %s", size, humanize.Plural(config.Skills, "skill")),
		legend:  "TIME is the duration for the whole log. The peak is the memory of the process.",
	})
}

// benchRun runs the scenarios. With -o lines it prints results as they arrive; otherwise it prints a report at the end.
func (p *program) benchRun(c *cli.Context, scenarios []bench.Scenario, about caption) error {
	if c.Int("count") < 1 || c.Int("threads") < 1 {
		return exitcode.Usagef("--count and --threads must be at least 1")
	}
	if p.Format == "table" {
		p.Inform("running %s, %s each after a warm-up", humanize.Plural(len(scenarios), "benchmark"), humanize.Plural(c.Int("count"), "time"))
	}
	var report *bench.Report
	err := interruption.RunPromptly(c.Context, func(ctx context.Context) (err error) {
		report, err = bench.Run(ctx, scenarios, c.Int("count"), p.benchLines())
		return err
	})
	switch {
	case err != nil:
		return err
	case p.Format == "json":
		return p.PrintJSON(report)
	case p.Format == "table":
		return p.printBenchTable(report, about, c.Int("count"), c.Bool("bf16"))
	}
	return nil
}

func sizesOf(c *cli.Context, flag string) (sizes []int, err error) {
	for text := range strings.SplitSeq(c.String(flag), ",") {
		n, err := strconv.Atoi(strings.TrimSpace(text))
		if err != nil || n < 1 || n > 4096 {
			return nil, exitcode.Usagef("--%s %q: want comma-separated sizes from 1 to 4096", flag, c.String(flag))
		}
		sizes = append(sizes, n)
	}
	return sizes, nil
}

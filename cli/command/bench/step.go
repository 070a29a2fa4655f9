package bench

import (
	"context"
	"fmt"
	"runtime"

	"github.com/urfave/cli/v2"

	"cohort/bench"
	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/interruption"
	"cohort/coordinator/jobfile"
)

func (p *program) benchStepCommand() *cli.Command {
	flags := append(gpuFlags(), kindFlag(),
		&cli.IntFlag{Name: "hidden", Value: 200, Usage: "hidden `SIZE` of the model"},
		&cli.IntFlag{Name: "batch", Usage: "use `N` sequences per step", DefaultText: "64 for dkt, 32 for rekt"},
		&cli.IntFlag{Name: "length", Usage: "use sequences of `N` answers", DefaultText: "200 for dkt, 60 on average for rekt"},
		&cli.IntFlag{Name: "steps", Value: 100, Usage: "time `N` steps"},
		&cli.IntFlag{Name: "threads", Value: runtime.GOMAXPROCS(0), Usage: "use `N` threads"},
	)
	c := p.Command("step", "", "benchmark whole training steps, without validation", flags, p.benchStep)
	c.Description = `Trains on simulated sequences with 124 skills, with dropout and the optimizer. A tenth as many steps
run first as a warm-up. In fp32, the hash of the weights is the same on every CPU and GPU.

With --gpu and the environment variable COHORT_GPU_TRACE=FILE, the file gets the time of each
kernel, of the gaps between kernels, and of the host.`
	return c
}

func (p *program) benchStep(c *cli.Context) error {
	load, err := stepLoad(c)
	if err != nil {
		return err
	}
	var report *bench.StepReport
	err = interruption.RunPromptly(c.Context, func(ctx context.Context) (err error) {
		report, err = bench.TimeSteps(ctx, load, c.Int("steps"), deviceOf(c))
		return err
	})
	if err != nil {
		return err
	}
	if p.Format == "json" {
		return p.PrintJSON(report)
	}
	p.printHeading(caption{
		subject: fmt.Sprintf("%s of a %s model with hidden size %d, %s",
			humanize.Plural(report.Steps, "training step"), c.String("kind"), load.Shape.Hidden, describeDevice(deviceOf(c))),
		data: fmt.Sprintf("batches of %s, with %s answers on average",
			humanize.Plural(load.Batch, "simulated sequence"), humanize.GroupDigits(int64(report.Answers))),
	}, report.Machine, 1)
	p.Printf("\n")
	return p.PrintRows([][]string{
		{"MEAN STEP", "MEDIAN STEP", "ANSWERS/S", "WEIGHTS"},
		{
			fmt.Sprintf("%.3f ms", 1000*report.MeanSeconds), fmt.Sprintf("%.3f ms", 1000*report.MedianSeconds),
			humanize.GroupDigits(int64(report.Answers / report.MeanSeconds)), fmt.Sprintf("%.12s", report.Weights),
		},
	})
}

// stepLoad validates the flags of "bench step", and returns the load that they describe.
func stepLoad(c *cli.Context) (load bench.Load, err error) {
	limits := []struct {
		flag    string
		maximum int
	}{{"hidden", 4096}, {"batch", 1280}, {"length", 200}, {"steps", 10_000}, {"threads", 256}}
	for _, limit := range limits {
		n := c.Int(limit.flag)
		if c.IsSet(limit.flag) && (n < 1 || n > limit.maximum) {
			return load, exitcode.Usagef("--%s is %d; it must be from 1 to %d", limit.flag, n, limit.maximum)
		}
	}
	shape := bench.Dense
	if c.String("kind") == jobfile.ReKT {
		shape = bench.Ragged
	}
	loads, err := benchLoads(c, shape)
	if err != nil {
		return load, err
	}
	load = loads[0]
	if c.IsSet("batch") {
		load.Batch = c.Int("batch")
	}
	if c.IsSet("length") {
		load.Steps = c.Int("length")
	}
	const maxAnswers = 50_000_000 // all steps' sequences are in memory, at about 50 bytes for an answer
	if answers := int64(c.Int("steps")) * int64(load.Batch*load.Steps); answers > maxAnswers {
		return load, exitcode.Usagef("the steps would have %s answers, but the maximum is %s: lower --steps",
			humanize.GroupDigits(answers), humanize.GroupDigits(int64(maxAnswers)))
	}
	return load, nil
}

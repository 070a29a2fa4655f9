package bench

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/urfave/cli/v2"

	"cohort/bench"
	"cohort/cli/humanize"
	"cohort/coordinator/jobfile"
)

const gpuPeersLegend = "The times are milliseconds per step or per epoch. SPEEDUP is the peer's time divided by cohort's, " +
	"with its range over the runs. A speedup above 1 means that cohort is faster. A star marks the fastest peer; " +
	"for cohort in fp32, only fp32 and tf32 count. The losses show that both train the same model."

// The number of timed steps in a run. A rehearsal has few, because most CPUs emulate fp16 and bf16 slowly.
const (
	timedGPUSteps  = 20
	rehearsedSteps = 2
)

// benchGPUPeers runs "bench peers" with --gpu or --rehearse.
func (p *program) benchGPUPeers(c *cli.Context) error {
	workloads, about, err := p.gpuWorkloads(c)
	if err != nil {
		return err
	}
	failures := []bench.RaceFailure{}
	race := bench.GPURace{
		Workloads: workloads,
		On:        deviceOf(c),
		Peer:      bench.GPUPeer(c.String("programs"), c.String("python"), c.Bool("rehearse")),
		OnFailure: func(f bench.RaceFailure) {
			p.Inform("warning: %s", describeFailure(f))
			failures = append(failures, f)
		},
	}
	if p.Format == "json" { // the results so far survive an interruption
		race.OnResult = func(v bench.Versus) {
			p.Inform("%s with batch size %d: cohort-%s %.3f ms, %s %.3f ms",
				v.Event, v.Batch, v.OwnPrecision, v.OwnTime.Median, v.Peer, v.Time.Median)
		}
	}
	machine, all, err := race.Run(c.Context, c.Int("count"), p.benchLines())
	if err != nil {
		return errors.Join(err, c.Err())
	}
	if p.Format == "json" {
		return p.PrintJSON(map[string]any{"machine": machine, "races": all, "failures": failures})
	}
	if p.Format == "table" {
		p.printHeading(about, machine, c.Int("count"))
	}
	return p.printGPUPeers(all, failures)
}

// gpuWorkloads returns the workloads that the flags select, and their description.
func (p *program) gpuWorkloads(c *cli.Context) ([]bench.GPUWorkload, caption, error) {
	describe := func(hidden int, data string) caption {
		device := describeDevice(bench.Hardware{Threads: c.Int("threads"), GPU: c.Bool("gpu")})
		if c.Bool("bf16") {
			device += ", and in bf16"
		}
		const subject = "Training speed of cohort and PyTorch for a %s model with hidden size %d; cohort runs %s"
		return caption{subject: fmt.Sprintf(subject, c.String("kind"), hidden, device), data: data}
	}
	steps := timedGPUSteps
	if c.Bool("rehearse") {
		steps = rehearsedSteps
	}
	data := describeEvents(c, "simulated students")
	if c.String("kind") == jobfile.ReKT {
		race, err := p.newReKTRace(c)
		if err != nil {
			return nil, caption{}, err
		}
		workloads, err := bench.ReKTWorkloads(race.Load, race.Batches, steps)
		return workloads, describe(race.Load.Shape.Hidden, data), err
	}
	batches, err := sizesOf(c, "batch")
	if err != nil {
		return nil, caption{}, err
	}
	race, err := p.loadDKTRace(c)
	if err != nil {
		return nil, caption{}, err
	}
	workloads, err := bench.DKTWorkloads(race.Epoch, batches, steps)
	return workloads, describe(c.Int("hidden"), describeDKTData(race.Epoch, data)), err
}

// printGPUPeers prints the comparisons, PyTorch's version, and why any implementations failed.
func (p *program) printGPUPeers(all []bench.Versus, failures []bench.RaceFailure) error {
	var rows [][]string
	for _, v := range all {
		label := v.Label
		if v.Fastest {
			label += " *"
		}
		rows = append(rows, []string{
			v.Event, strconv.Itoa(v.Batch), v.OwnPrecision, label, fmt.Sprintf("%.3f", v.OwnTime.Median), fmt.Sprintf("%.3f", v.Time.Median),
			fmt.Sprintf("%.2f (%.2f to %.2f)", v.Ratio.Median, v.Ratio.Min, v.Ratio.Max), fmt.Sprintf("%.5f", v.Want), fmt.Sprintf("%.5f", v.Loss),
		})
	}
	p.Printf("\n")
	err := p.PrintTable("WORKLOAD | BATCH | COHORT | PEER | COHORT MS | PEER MS | SPEEDUP | COHORT LOSS | PEER LOSS", rows)
	if err != nil {
		return err
	}
	p.Printf("\n")
	p.printProse(gpuPeersLegend, "Peers: "+all[0].Code)
	if p.Format != "table" { // a wrapped error could be read as a configuration line of Go's benchmark format
		return nil
	}
	for _, f := range failures {
		p.printProse("Skipped: " + describeFailure(f))
	}
	return nil
}

func describeFailure(f bench.RaceFailure) string {
	return fmt.Sprintf("%s failed in the workload %s with batch size %d: %s", f.Name, f.Event, f.Batch, f.Reason)
}

// describeDKTData describes the data of both workloads of dkt. source names the students of the epoch.
func describeDKTData(e bench.Epoch, source string) string {
	return fmt.Sprintf("an epoch has %s answers of %s; a step has simulated sequences of 200 answers",
		humanize.GroupDigits(e.Data.Train.Answers()), source)
}

package scale

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"cohort/bench/chaos"
	"cohort/coordinator/jobfile"
	"cohort/worker/train"
)

var (
	studentsFlag = flag.Int("students", 16_000, "simulate so many students, with about 59 answers each")
	skillsFlag   = flag.String("skills", "30,400", "the numbers of skills; each skill has 40 items")
	workersFlag  = flag.String("workers", "2,4,8", "the numbers of workers to compare with one worker, in ascending order")
	roundsFlag   = flag.Int("rounds", 5, "repeat all measurements so many times")
	batchFlag    = flag.Int("batch", 0, "train.batch; 0 selects each release's default for 10 million answers")
)

// tenGigabits is the network that the speedups are modelled for.
var tenGigabits = Network{Latency: 100 * time.Microsecond, Rate: 1250e6}

// BenchmarkScaleReKT measures the train stage of the default model with real workers, for this release and the
// previous one. It prints the modelled speedups over one worker of the faster release.
func BenchmarkScaleReKT(b *testing.B) {
	before, err := chaos.BuildRelease(b.Context(), chaos.PreviousRelease)
	if err != nil {
		b.Fatal(err)
	}
	current := thisRelease(b)
	previous := current
	previous.Binary = before
	releases := map[string]Release{"previous release": previous, "this release": current}
	forEachLog(b, func(events string, f figures) {
		all, alone := map[string]Series{}, time.Duration(1<<62)
		for _, name := range []string{"previous release", "this release"} {
			run := Run{Release: releases[name], Events: events}
			s := measureSeries(b, run)
			run.Workers, run.Cores = 1, 2
			s.TwoCores = mustMeasure(b, run)
			single, _ := s.TwoCoreWorkers(1, tenGigabits)
			all[name], alone = s, min(alone, single)
		}
		for name, s := range all {
			f.add(s.TwoCores.Wall.Seconds(), "%s, 1 worker: seconds on two cores", name)
			f.add(s.OneCore[1].CPU.Seconds(), "%s, 1 worker: CPU seconds", name)
			for _, w := range numbers(b, *workersFlag) {
				f.add(float64(w)*s.OneCore[w].relativeCPU(), "%s, %d workers: total CPU time / that of 1 worker", name, w)
				f.add(float64(s.OneCore[w].Bytes)/1e6, "%s, %d workers: MB of the busiest", name, w)
				for _, gigabits := range []int{10, 1} {
					slow, fast := s.TwoCoreWorkers(w, Network{tenGigabits.Latency, gigabits * 125e6})
					f.add(alone.Seconds()/slow.Seconds(), "%s, %d workers: speedup at %d Gbit/s, lower bound", name, w, gigabits)
					f.add(alone.Seconds()/fast.Seconds(), "%s, %d workers: speedup at %d Gbit/s, upper bound", name, w, gigabits)
				}
			}
		}
	})
}

// BenchmarkScaleThrottled checks the model against real workers that each have an eighth of a core. That is a sixteenth
// of a two-core worker, so the links are 16 times as slow as 10 Gbit/s.
func BenchmarkScaleThrottled(b *testing.B) {
	const slowdown = 2 * throttleSlots
	release, links := thisRelease(b), Network{slowdown * tenGigabits.Latency, tenGigabits.Rate / slowdown}
	forEachLog(b, func(events string, f figures) {
		run := Run{Release: release, Events: events}
		s := measureSeries(b, run)
		run.Cores, run.Network = 1, links
		var alone Cost
		for _, w := range append([]int{1}, numbers(b, *workersFlag)...) {
			run.Workers = w
			c := measureThrottled(b, run)
			alone = cmp.Or(alone, c)
			f.add(c.Wall.Seconds(), "%d workers: seconds", w)
			f.add(100*c.CPU.Seconds()/c.Wall.Seconds(), "%d workers: %% of a core that each used", w)
			measured, modelled := alone.Wall.Seconds()/c.Wall.Seconds(), s.Throttled(1, links).Seconds()/s.Throttled(w, links).Seconds()
			f.add(measured, "%d workers: measured speedup", w)
			f.add(modelled, "%d workers: modelled speedup", w)
			f.add(modelled/measured, "%d workers: modelled / measured", w)
		}
	})
}

// BenchmarkScaleEvaluation measures a pipeline's evaluate stage on the workers and links of BenchmarkScaleThrottled. -students must
// give at least wire.MinDividedEvents answers.
func BenchmarkScaleEvaluation(b *testing.B) {
	const slowdown = 2 * throttleSlots
	links := Network{slowdown * tenGigabits.Latency, tenGigabits.Rate / slowdown}
	release := thisRelease(b)
	forEachLog(b, func(events string, f figures) {
		var alone Cost
		for _, w := range append([]int{1}, numbers(b, *workersFlag)...) {
			run := Run{Release: release, Events: events, Workers: w, Cores: 1, Network: links, Pipeline: true}
			c := measureThrottled(b, run)
			alone = cmp.Or(alone, c)
			f.add(c.Wall.Seconds(), "%d workers: seconds", w)
			f.add(alone.Wall.Seconds()/c.Wall.Seconds(), "%d workers: speedup", w)
		}
	})
}

// thisRelease builds the working tree.
func thisRelease(b *testing.B) Release {
	b.Helper()
	binary, err := chaos.Build(b.Context(), b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	const window = 200
	spec := jobfile.Spec{Model: jobfile.ModelSpec{Kind: jobfile.ReKT}, Train: jobfile.TrainSpec{Epochs: 6}}.WithCurrentRules()
	batch, _ := train.BatchAndRate(spec.Train, train.Size{Answers: 6_000_000, Sequences: 102_000}, window)
	return Release{binary, cmp.Or(*batchFlag, batch), ", batch_scaling: " + spec.Train.BatchScaling}
}

// forEachLog calls round -rounds times for each value of -skills, and prints the figures that it adds.
func forEachLog(b *testing.B, round func(events string, f figures)) {
	b.Helper()
	for _, skills := range numbers(b, *skillsFlag) {
		events, err := writeEvents(b.TempDir(), *studentsFlag, skills)
		if err != nil {
			b.Fatal(err)
		}
		f := figures{}
		for range *roundsFlag {
			round(events, f)
		}
		fmt.Fprintf(os.Stdout, "%d students, %d items: median (range) of %d rounds\n%s\n", *studentsFlag, 40*skills, *roundsFlag, f) // b.Log would truncate it
	}
}

// measureSeries runs a job on each number of one-core workers, which share a core. The speed of a virtual machine varies
// by more than the overhead that is to be measured, so a single worker runs the same job on another core meanwhile.
func measureSeries(b *testing.B, run Run) Series {
	b.Helper()
	s := Series{OneCore: map[int]Cost{}}
	for _, w := range numbers(b, *workersFlag) {
		single := run
		run.Workers, run.Cores, single.Workers, single.Cores, single.FirstCore = w, 1, 1, 1, 1
		var alone, shared Cost
		var runs errgroup.Group
		runs.Go(func() (err error) { alone, err = single.Measure(b.Context()); return err })
		runs.Go(func() (err error) { shared, err = run.Measure(b.Context()); return err })
		if err := runs.Wait(); err != nil || shared.Weights != alone.Weights {
			b.Fatalf("%d workers: got the weights %s and the error %v, want %s", w, shared.Weights, err, alone.Weights)
		}
		alone.Alone, shared.Alone = alone.CPU, alone.CPU
		s.OneCore[1], s.OneCore[w] = alone, shared
	}
	return s
}

func mustMeasure(b *testing.B, run Run) Cost {
	b.Helper()
	c, err := run.Measure(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	return c
}

// measureThrottled returns the median cost of a run with throttled workers. Copies of the run fill all slots of the
// throttle, because a virtual core that has just been idle computes up to half as fast.
func measureThrottled(b *testing.B, run Run) Cost {
	b.Helper()
	if throttleSlots%run.Workers != 0 {
		b.Fatalf("-workers: %d does not divide %d, the number of workers that can be throttled", run.Workers, throttleSlots)
	}
	run.Throttle = &Throttle{}
	ctx, cancel := context.WithCancel(b.Context())
	var throttling, runs errgroup.Group
	throttling.Go(func() error { return run.Throttle.Run(ctx) })
	costs := make([]Cost, throttleSlots/run.Workers)
	for k := range costs {
		runs.Go(func() (err error) { costs[k], err = run.Measure(ctx); return err })
	}
	err := runs.Wait()
	cancel()
	if err := errors.Join(err, throttling.Wait()); err != nil {
		b.Fatal(err)
	}
	slices.SortFunc(costs, func(x, y Cost) int { return cmp.Compare(x.Wall, y.Wall) })
	return costs[len(costs)/2]
}

// numbers parses a flag's comma-separated numbers.
func numbers(b *testing.B, list string) (all []int) {
	b.Helper()
	for word := range strings.SplitSeq(list, ",") {
		n, err := strconv.Atoi(word)
		if err != nil || n < 1 {
			b.Fatalf("%q is not a list of positive numbers", list)
		}
		all = append(all, n)
	}
	return all
}

// figures holds the values of each figure, one for each round.
type figures map[string][]float64

func (f figures) add(value float64, format string, args ...any) {
	name := fmt.Sprintf(format, args...)
	f[name] = append(f[name], value)
}

func (f figures) String() string {
	var lines []string
	for name, values := range f {
		slices.Sort(values)
		lines = append(lines, fmt.Sprintf("%-66s %7.2f (%.2f–%.2f)\n", name, values[len(values)/2], values[0], values[len(values)-1]))
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

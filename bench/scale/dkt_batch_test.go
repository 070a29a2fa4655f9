package scale

import (
	"fmt"
	"os"
	"testing"

	"cohort/bench/chaos"
)

// dktJob takes the same arguments as rektJob.
const dktJob = `name: scale
data:
  events: %s
  columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: order_id}
model: {kind: dkt}
train: {workers: {min: %[2]d, max: %[2]d}, batch: %d, epochs: 2%s}
`

// BenchmarkScaleBatch measures the train stage of dkt on throttled workers: one worker with the default batch, and
// eight workers with the default batch and with the batch of a large log. The links are those of
// BenchmarkScaleThrottled. Its defaults are -students 5000 -skills 120 -rounds 3.
func BenchmarkScaleBatch(b *testing.B) {
	const slowdown = 2 * throttleSlots
	const defaultBatch = 64
	binary, err := chaos.Build(b.Context(), b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	students := numbers(b, flagOr("students", "5000"))[0]
	skills := numbers(b, flagOr("skills", "120"))[0]
	rounds := numbers(b, flagOr("rounds", "3"))[0]
	events, err := writeEvents(b.TempDir(), students, skills)
	if err != nil {
		b.Fatal(err)
	}
	links := Network{Latency: slowdown * tenGigabits.Latency, Rate: tenGigabits.Rate / slowdown}
	measure := func(workers, batch int) Cost {
		release := Release{Binary: binary, Batch: batch}
		return measureThrottled(b, Run{Release: release, Job: dktJob, Events: events, Workers: workers, Cores: 1, Network: links})
	}
	f := figures{}
	for range rounds {
		alone := measure(1, defaultBatch)
		f.add(alone.Wall.Seconds(), "1 worker, batch %d: seconds", defaultBatch)
		for _, batch := range []int{defaultBatch, 256} {
			c := measure(throttleSlots, batch)
			if batch == defaultBatch && c.Weights != alone.Weights {
				b.Fatalf("weights = %s, want %s as with 1 worker", c.Weights, alone.Weights)
			}
			f.add(c.Wall.Seconds(), "%d workers, batch %d: seconds", throttleSlots, batch)
			f.add(alone.Wall.Seconds()/c.Wall.Seconds(), "%d workers, batch %d: speedup", throttleSlots, batch)
		}
	}
	fmt.Fprintf(os.Stdout, "%d students, %d skills: median (range) of %d rounds\n%s\n", students, skills, rounds, f)
}

package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"cohort/coordinator/wire"
)

// auditedJob trains the default model on two workers for about 400 steps. Its format verbs take the event file and the seed.
const auditedJob = `name: audited
kind: train
data:
  events: %s
  columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: order_id}
model: {kind: rekt}
train: {workers: {min: 2, max: 2}, epochs: 12, patience: 0, seed: %d}
`

// BenchmarkAuditCost compares the workers' CPU time for a job of two members with that of the binary in COHORT_BASELINE. Each
// iteration is a pair of jobs, which run at the same time so that other load affects both alike. It reports the median ratio.
//
//	COHORT_BASELINE=/path/to/cohort go test -run '^$' -bench AuditCost -benchtime 5x ./bench/chaos
func BenchmarkAuditCost(b *testing.B) {
	baseline := os.Getenv("COHORT_BASELINE")
	if baseline == "" {
		b.Skip("COHORT_BASELINE is not set")
	}
	events := filepath.Join(b.TempDir(), "events.csv")
	if err := writeEvents(events); err != nil {
		b.Fatal(err)
	}
	clusters := []*Cluster{startPair(b, baseline), startPair(b, binary(b))}
	measureJobs(b, clusters, events, 0) // caches the stages before training
	var ratios []float64
	for b.Loop() {
		used := measureJobs(b, clusters, events, len(ratios)+1)
		b.Logf("baseline %v, this binary %v", used[0], used[1])
		ratios = append(ratios, used[1].Seconds()/used[0].Seconds())
	}
	slices.Sort(ratios)
	b.ReportMetric(ratios[len(ratios)/2], "cpu-ratio")
}

// startPair starts a cluster with two workers.
func startPair(b *testing.B, program string) *Cluster {
	b.Helper()
	c, err := Configure(program, b.TempDir(), 2)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(c.Close)
	if err := c.Start(c.IDs()...); err != nil {
		b.Fatal(err)
	}
	if err := (&Trial{Cluster: c}).setWorkers(b.Context(), 2); err != nil {
		b.Fatal(err)
	}
	return c
}

// measureJobs runs auditedJob on all clusters at once, and returns the CPU time of each cluster's workers.
func measureJobs(b *testing.B, clusters []*Cluster, events string, seed int) []time.Duration {
	b.Helper()
	file := filepath.Join(b.TempDir(), "job.yaml")
	if err := os.WriteFile(file, fmt.Appendf(nil, auditedJob, events, seed), 0o600); err != nil {
		b.Fatal(err)
	}
	used := make([]time.Duration, len(clusters))
	ids := make([]string, len(clusters))
	for k, c := range clusters {
		used[k] = -c.CPU("w1") - c.CPU("w2")
		var err error
		if ids[k], err = c.Submit(b.Context(), file); err != nil {
			b.Fatal(err)
		}
	}
	for k, c := range clusters {
		job, err := c.Await(b.Context(), ids[k], func(Job) bool { return false })
		if err != nil || job.Status != wire.Done {
			b.Fatalf("the job is %s (%s), error: %v", job.Status, job.Reason, err)
		}
	}
	for k, c := range clusters {
		used[k] += c.CPU("w1") + c.CPU("w2")
	}
	return used
}

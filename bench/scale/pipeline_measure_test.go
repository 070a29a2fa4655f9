package scale

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"cohort/bench/chaos"
	"cohort/bench/proxy"
	"cohort/coordinator/wire"
)

const maskSetting = "mask: {key: 'env:MASK_KEY'}\n"

// weeklyJob is the README's scheduled job with a directory as its source, a fixed amount of training, and gates that
// always pass. Its schedule is due only on leap days.
const weeklyJob = `name: retrain
kind: pipeline
schedule: {cron: "0 3 29 2 *"}
source: {kind: lake, lake: {url: %q}}
data: {columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: answered_at, id: answer_id}}
split: {train_window: 365d}
model: {kind: rekt}
train: {workers: 8, epochs: 6, batch: %d, batch_scaling: large}
register: {model: algebra, promote: true}
gates: {auc: 0, accuracy: 0, improvement: 0}
deploy: {replicas: 1, p99_ms: 0}
` + maskSetting

// weeklyCost is the result of measureWeeklyRun.
type weeklyCost struct {
	wall           time.Duration // from the trigger until the new version is live; the item report may end later
	coordinatorCPU time.Duration // during the whole job
	stages         string        // a table of each stage's wall time and number of tasks
	weights        string        // hash of the deployed weights
}

// measureWeeklyRun deploys a model of all files but the last on a new cluster. It then adds the last file, and measures
// a triggered run. In that run, the workers and their links are throttleSlots times as slow as one core and 10 Gbit/s.
// The coordinator is not throttled.
func measureWeeklyRun(b *testing.B, binary string, workers int, files []string) weeklyCost {
	b.Helper()
	layout := chaos.Layout{Coordinators: 1, Workers: workers, Net: proxy.New()}
	defer func() { check(b, layout.Net.Close()) }()
	cluster, err := layout.Configure(binary, b.TempDir())
	check(b, err)
	defer func() {
		cluster.Close()
		if b.Failed() {
			cluster.Logs(os.Stderr)
		}
		check(b, os.RemoveAll(cluster.Dir))
	}()
	startWeeklyCluster(b, cluster, workers)

	source := b.TempDir()
	addFile := func(path string) { check(b, os.Link(path, filepath.Join(source, filepath.Base(path)))) }
	for _, path := range files[:weeks-1] {
		addFile(path)
	}
	jobFile := filepath.Join(cluster.Dir, "retrain.yaml")
	check(b, os.WriteFile(jobFile, fmt.Appendf(nil, weeklyJob, source, cmp.Or(*batchFlag, 1280)), 0o600))
	first, err := cluster.Submit(b.Context(), jobFile)
	check(b, err)
	awaitDeployment(b, cluster, first, 1)

	addFile(files[weeks-1])
	applyNetwork(layout.Net, workers, Network{throttleSlots * tenGigabits.Latency, tenGigabits.Rate / throttleSlots})
	stop := throttleWorkers(b, cluster, workers)
	defer stop()
	cpuBefore := cluster.CPU("c1")
	run, err := cluster.API.TriggerSchedule(b.Context(), "retrain")
	check(b, err)
	cost := awaitDeployment(b, cluster, run.ID, 2)
	cost.coordinatorCPU = cluster.CPU("c1") - cpuBefore
	return cost
}

// startWeeklyCluster starts the workers on the first core, and the coordinator on the second.
func startWeeklyCluster(b *testing.B, c *chaos.Cluster, workers int) {
	b.Helper()
	c.Env = append(os.Environ(), "MASK_KEY=the-mask-key-of-the-pipeline-benchmark")
	path := filepath.Join(c.Dir, "c1.yaml")
	config, err := os.ReadFile(path)
	check(b, err)
	check(b, os.WriteFile(path, append(config, maskSetting...), 0o600))
	check(b, onCores(1, 1, func() error { return c.Start("c1") }))
	for k := range workers {
		check(b, onCores(0, 1, func() error { return c.Start(chaos.WorkerID(k)) }))
	}
	check(b, c.PollUntil(b.Context(), "the workers", func() (bool, error) {
		nodes, _ := c.API.Nodes(b.Context()) // an error means that there is no leader yet
		return len(nodes) >= workers, nil
	}))
}

// throttleWorkers throttles the workers until stop is called. A virtual core that has just been idle is slow, which would
// penalize runs with few workers. A busy loop of the lowest priority therefore uses the time that the workers leave.
func throttleWorkers(b *testing.B, c *chaos.Cluster, workers int) (stop func()) {
	b.Helper()
	ctx, cancel := context.WithCancel(b.Context())
	loop := exec.CommandContext(ctx, "sh", "-c", "while kill -0 $PPID; do :; done") // also ends if the benchmark is killed
	b.Cleanup(cancel)
	check(b, onCores(0, 1, loop.Start))
	check(b, unix.SchedSetAttr(loop.Process.Pid, &unix.SchedAttr{Policy: unix.SCHED_IDLE}, 0))

	var throttle Throttle
	for k := range workers {
		throttle.Add(c.PID(chaos.WorkerID(k)))
	}
	var throttling errgroup.Group
	throttling.Go(func() error { return throttle.Run(ctx) })
	return func() {
		cancel()
		_ = loop.Wait() // cancel has killed it
		check(b, throttling.Wait())
	}
}

// awaitDeployment waits until a job is done and its version receives all traffic. The result lacks coordinatorCPU.
func awaitDeployment(b *testing.B, c *chaos.Cluster, id string, version int) weeklyCost {
	b.Helper()
	ctx := b.Context()
	var job wire.JobView
	check(b, c.PollUntil(ctx, "job "+id, func() (done bool, err error) {
		job, err = c.API.JobStages(ctx, id, "all")
		return job.Status.Final(), err
	}))
	if job.Status != wire.Done {
		b.Fatalf("job %s: status = %s (%s), want %s", id, job.Status, job.Reason, wire.Done)
	}
	if promoted := string(job.Result["promoted"]); promoted != "true" {
		b.Fatalf("job %s: promoted = %q, want true", id, promoted)
	}
	registered, err := c.API.Version(ctx, "algebra", strconv.Itoa(version))
	check(b, err)
	var d wire.DeploymentView
	check(b, c.PollUntil(ctx, "the deployment", func() (done bool, err error) {
		d, _, err = c.API.Deployment(ctx, "algebra", 0, 0)
		if d.Undone {
			return false, fmt.Errorf("version %d was rolled back: %s", version, d.Reason)
		}
		return d.Status == wire.Live && d.Routes[0].Version == version, err
	}))
	wall := time.Duration(d.Moved-job.Submitted) * time.Millisecond
	return weeklyCost{wall: wall, stages: formatStages(job), weights: registered.WeightsHash}
}

// formatStages lists when each stage started, its wall time, and the number of its tasks that a worker was assigned.
func formatStages(job wire.JobView) string {
	var table strings.Builder
	fmt.Fprintf(&table, "  %-12s %9s %9s %6s\n", "stage", "start (s)", "wall (s)", "tasks")
	for _, s := range job.Stages {
		tasks := 0
		for _, task := range s.TaskList {
			if task.Attempt > 0 {
				tasks++
			}
		}
		start := float64(s.Started-job.Submitted) / 1000
		wall := float64(s.Ended-s.Started) / 1000
		fmt.Fprintf(&table, "  %-12s %9.1f %9.1f %6d\n", s.Name, start, wall, tasks)
	}
	return table.String()
}

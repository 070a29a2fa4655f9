package scale

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"cohort/bench/chaos"
	"cohort/bench/proxy"
	"cohort/coordinator/wire"
	"cohort/dkt/simulate"
)

// Release is a binary, and the batch size that it chooses for a default job on 10 million simulated answers.
type Release struct {
	Binary string
	Batch  int
	Keys   string // further keys of the job's train section, each after a comma
}

// rektJob is a default job with the batch size and the number of epochs that 10 million simulated answers get. All
// parts of its train stage are then in proportion to the number of students.
const rektJob = `name: scale
data:
  events: %s
  columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: order_id}
model: {kind: rekt}
train: {workers: {min: %[2]d, max: %[2]d}, batch: %d, epochs: 9%s}
`

// rektPipeline takes the same arguments as rektJob. It trains briefly, because only its evaluation is measured.
const rektPipeline = `name: scale
kind: pipeline
data:
  events: %s
  columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: order_id}
model: {kind: rekt}
train: {workers: {min: 1, max: %d}, batch: %d, epochs: 1%s}
register: {model: scale}
`

// writeEvents writes the log of simulated students into dir, and returns its path. Each skill has 40 items.
func writeEvents(dir string, students, skills int) (string, error) {
	f, err := os.Create(filepath.Join(dir, "events.csv"))
	if err != nil {
		return "", fmt.Errorf("write events: %w", err)
	}
	config := simulate.DefaultConfig()
	config.Students, config.Skills = students, skills
	_, err = simulate.WriteCSV(f, config)
	return f.Name(), errors.Join(err, f.Close())
}

// Run is one job on a new cluster of real processes.
type Run struct {
	Release
	Job       string // format of the job file; the default is rektJob
	Events    string // path of the log; the cluster's files are created beside it
	Workers   int
	Cores     int       // cores per worker
	FirstCore int       // all workers share the cores from this index on; see onCores
	Throttle  *Throttle // if not nil, limits each worker to a fraction of a core
	Network   Network
	// Pipeline runs rektPipeline, and throttles the workers from its evaluate stage on. The cost is that of this stage.
	Pipeline bool
}

// Cost is what a train stage took, from its start until the model was stored.
type Cost struct {
	Wall    time.Duration
	CPU     time.Duration // mean over the workers
	Alone   time.Duration // CPU time of the same job on a single worker, at the same time on another core; see measureSeries
	Bytes   int64         // the most that one worker sent to, or received from, the other workers
	Shards  int64         // bytes of training data that each worker loaded from the coordinator
	Steps   int
	Weights string // hash of the trained weights
}

// Measure runs the job until its train stage has ended.
func (r Run) Measure(ctx context.Context) (c Cost, err error) {
	dir, err := os.MkdirTemp(filepath.Dir(r.Events), "cluster")
	if err != nil {
		return c, fmt.Errorf("create the cluster's directory: %w", err)
	}
	layout := chaos.Layout{Coordinators: 1, Workers: r.Workers, Cores: r.Cores, Net: proxy.New(), Log: "debug"}
	defer func() { err = errors.Join(err, layout.Net.Close(), os.RemoveAll(dir)) }()
	cluster, err := layout.Configure(r.Binary, dir) //nolint:contextcheck // it finds free ports, which takes no time
	if err != nil {
		return c, err
	}
	defer cluster.Close()
	t := &training{run: r, Cluster: cluster, net: layout.Net}
	if err = t.start(ctx); err == nil {
		c, err = t.measure(ctx)
	}
	if err != nil {
		cluster.Logs(os.Stderr)
	}
	return c, err
}

// training is a Run whose cluster has been configured.
type training struct {
	*chaos.Cluster
	run Run
	net *proxy.Network
	job string
}

// start starts the nodes and submits the job.
func (t *training) start(ctx context.Context) (err error) {
	if err := t.Start("c1"); err != nil {
		return err
	}
	for _, err := t.API.Jobs(ctx); err != nil; _, err = t.API.Jobs(ctx) { // each call retries for a while
		if !t.Runs("c1") || ctx.Err() != nil {
			return fmt.Errorf("start the coordinator: %w", err)
		}
	}
	for k := range t.run.Workers {
		if err := onCores(t.run.FirstCore, t.run.Cores, func() error { return t.Start(chaos.WorkerID(k)) }); err != nil {
			return err
		}
	}
	file := filepath.Join(t.Dir, "job.yaml")
	format := cmp.Or(t.run.Job, rektJob)
	if t.run.Pipeline {
		format = rektPipeline
	}
	if err := os.WriteFile(file, fmt.Appendf(nil, format, t.run.Events, t.run.Workers, t.run.Batch, t.run.Keys), 0o600); err != nil {
		return fmt.Errorf("write job: %w", err)
	}
	t.job, err = t.Submit(ctx, file)
	return err
}

// measure returns the cost of the train stage, or of a pipeline's evaluate stage.
func (t *training) measure(ctx context.Context) (c Cost, err error) {
	previous := []string{"shard"}
	measured := "train"
	if t.run.Pipeline {
		previous = []string{"features", "train"}
		measured = "evaluate"
	}
	for _, name := range previous {
		if _, err := t.awaitStage(ctx, name); err != nil {
			return c, err
		}
	}
	if err := t.awaitBaseline(ctx); err != nil {
		return c, err
	}
	applyNetwork(t.net, t.run.Workers, t.run.Network)
	for k := 0; k < t.run.Workers && t.run.Throttle != nil; k++ {
		defer t.run.Throttle.Add(t.PID(chaos.WorkerID(k)))()
	}
	before := cpuTimeOf(t.Cluster, t.run.Workers)
	stage, err := t.awaitStage(ctx, measured)
	if err != nil {
		return c, err
	}
	c.CPU = (cpuTimeOf(t.Cluster, t.run.Workers) - before) / time.Duration(t.run.Workers)
	c.Wall, c.Weights = time.Duration(stage.Ended-stage.Started)*time.Millisecond, stage.Outputs["weights"]
	c.Bytes = t.traffic()
	if c.Shards, err = sizeOfFiles(filepath.Join(t.Dir, chaos.WorkerID(0), "cache")); err != nil {
		return c, err
	}
	steps, err := t.Steps(t.job)
	c.Steps = len(slices.DeleteFunc(steps, func(s chaos.Step) bool { return s.Worker != chaos.WorkerID(0) }))
	return c, err
}

// awaitBaseline waits for the stage that fits the logistic baseline, if the job has one. It may outlast a short training run.
func (t *training) awaitBaseline(ctx context.Context) error {
	job, _, err := t.API.Job(ctx, t.job, 0, 0)
	if err != nil {
		return err
	}
	for _, s := range job.Stages {
		if s.Name == "baseline" {
			_, err = t.awaitStage(ctx, s.Name)
		}
	}
	return err
}

// awaitStage waits until the named stage is done.
func (t *training) awaitStage(ctx context.Context, name string) (wire.Stage, error) {
	for index := uint64(0); ; {
		job, next, err := t.API.Job(ctx, t.job, index, time.Minute)
		if err != nil {
			return wire.Stage{}, err
		}
		for _, s := range job.Stages {
			if s.Name == name && s.Status == wire.Done {
				return s.Stage, nil
			}
		}
		if index = next; job.Status.Final() {
			return wire.Stage{}, fmt.Errorf("the job ended with status %s: %s", job.Status, job.Reason)
		}
	}
}

// traffic returns Cost.Bytes.
func (t *training) traffic() (busiest int64) {
	for a := range t.run.Workers {
		var sent, received int64
		for b := range t.run.Workers {
			sent += t.net.Carried(chaos.WorkerID(a), chaos.WorkerID(b))
			received += t.net.Carried(chaos.WorkerID(b), chaos.WorkerID(a))
		}
		busiest = max(busiest, sent, received)
	}
	return busiest
}

// sizeOfFiles returns the total size of the files below a directory.
func sizeOfFiles(dir string) (size int64, err error) {
	err = filepath.Walk(dir, func(_ string, f os.FileInfo, err error) error {
		if err == nil && !f.IsDir() {
			size += f.Size()
		}
		return err
	})
	return size, err
}

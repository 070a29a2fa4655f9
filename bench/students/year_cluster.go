package main

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/porttest"
	"cohort/dataplane/support/sleep"
)

// coordinator is the ID of a yearCluster's only coordinator.
const coordinator = "c1"

// Memory limits in MiB.
const (
	nodeMemory     = 2048
	externalMemory = 8192 // of a coordinator whose course has an external source
	burstMemory    = 1024 // of the coordinator during the burst
	burstCutoff    = 1536 // see measureBurst
)

func coordinatorMemory(course string) int {
	if course == externalCourse {
		return externalMemory
	}
	return nodeMemory
}

// yearCluster is a coordinator and a worker that serve one course with a yearLog.
type yearCluster struct {
	*cluster
	options    options
	course     string
	history    *yearLog
	roster     roster
	web        *http.Client
	workerHTTP string
	results    yearResults

	leanQuery     string
	sealCost      [2]float64 // CPU seconds of each node for sealing and counting a single attempt
	punctualLoops int        // number of measured loops of the students who answer in order

	mu   sync.Mutex
	live []wire.Attempt // the attempts that were sent after the restore
}

func newYearCluster(o options, side, course string, history *yearLog, log *slog.Logger) (*yearCluster, error) {
	nodes, err := newCluster(o, course+"-"+side, workload{}, false, log)
	if err != nil {
		return nil, err
	}
	ports, err := porttest.Reserve(1)
	if err != nil {
		return nil, err
	}
	c := &yearCluster{
		cluster: nodes, options: o, course: course, history: history, roster: history.newRoster(), workerHTTP: ports[0],
		web: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: clients}},
	}
	if err := os.Mkdir(c.sourceDir(), 0o700); err != nil {
		return nil, err
	}
	return c, c.addSettings(worker, fmt.Sprintf("memory_mb: %d\nmetrics: %s\n", nodeMemory, c.workerHTTP))
}

func (c *yearCluster) stop() {
	c.Close()
	c.API.Close()
	c.web.CloseIdleConnections()
}

func (c *yearCluster) sourceDir() string { return filepath.Join(c.Dir, "source") }

// withMemoryLimit sets GOMEMLIMIT for the nodes that start starts. Every release accepts that variable.
func (c *yearCluster) withMemoryLimit(mebibytes int, start func() error) error {
	original := c.Env
	defer func() { c.Env = original }()
	c.Env = append(slices.Clone(original), fmt.Sprintf("GOMEMLIMIT=%dMiB", mebibytes))
	return start()
}

// setUp restores the log and deploys a model. It reads no measured student.
func (c *yearCluster) setUp(ctx context.Context) error {
	if err := c.withMemoryLimit(coordinatorMemory(c.course), func() error { return c.restore(ctx, c.history) }); err != nil {
		return err
	}
	if err := c.Start(worker); err != nil {
		return err
	}
	if err := c.deployVersion(ctx); err != nil {
		return err
	}
	if err := c.checkAnswers(ctx, c.roster.probe.id, attemptsPerStudent); err != nil {
		return err
	}
	return c.chooseLeanQuery(ctx)
}

// jobFile returns a pipeline whose dataset has all answers, but which trains on few of them.
func (c *yearCluster) jobFile(minAUC float64) string {
	source := "source: {kind: attempts}"
	if c.course == externalCourse {
		source = fmt.Sprintf("source: {kind: lake, lake: {url: %q}}\n", c.sourceDir()) +
			"data: {columns: {id: id, student: student, item: item, skill: skill, correct: correct, time: time, elapsed: elapsed}}"
	}
	edits := strings.NewReplacer("source: {kind: attempts}", source, "split: {", "split: {train_window: 1d, ", "auc: 0", fmt.Sprint("auc: ", minAUC))
	return edits.Replace(jobFile) + "validate: {drift: false}\n"
}

func (c *yearCluster) runPipeline(ctx context.Context, minAUC float64) error {
	job, err := c.API.Submit(ctx, c.jobFile(minAUC))
	if err != nil {
		return err
	}
	return c.awaitJob(ctx, job.ID)
}

// deployVersion runs the pipeline, and waits until its version serves and the nodes are idle. It checks that the version
// reads all exported files.
func (c *yearCluster) deployVersion(ctx context.Context) error {
	if err := c.runPipeline(ctx, 0); err != nil {
		return err
	}
	if err := c.awaitServing(ctx); err != nil {
		return err
	}
	if c.course != externalCourse {
		return nil
	}
	files, err := os.ReadDir(c.sourceDir())
	if err != nil {
		return err
	}
	return c.checkAnswers(ctx, sourceOnlyStudent, len(files))
}

func (c *yearCluster) exportLiveAnswers(context.Context) error {
	return c.history.export(filepath.Join(c.sourceDir(), "year2.csv"), slices.Chunk(c.live, segmentLength))
}

// loadNewData runs the pipeline with a gate that keeps the deployed version.
func (c *yearCluster) loadNewData(ctx context.Context) error {
	err := c.runPipeline(ctx, 0.999)
	if err != nil && !phrase.FailedGates.OccursIn(err.Error()) {
		return err
	}
	return c.awaitServing(ctx)
}

func (c *yearCluster) checkAnswers(ctx context.Context, student string, want int) error {
	view, err := c.API.Student(ctx, modelName, student)
	if err == nil && view.Answers != uint64(want) {
		err = fmt.Errorf("student %s has %d answers, want %d", student, view.Answers, want)
	}
	return err
}

// awaitServing waits until the model serves and the nodes are idle.
func (c *yearCluster) awaitServing(ctx context.Context) error {
	err := c.PollUntil(ctx, "the model", func() (bool, error) {
		model, _ := c.servedModel(ctx) // an error means that the coordinator is not ready
		return model != nil, nil
	})
	if err != nil {
		return err
	}
	return c.awaitQuiet(ctx, 2*time.Second) // a coordinator looks for datasets to index once per second
}

// servedModel returns nil if no model serves.
func (c *yearCluster) servedModel(ctx context.Context) (*wire.ServedModel, error) {
	var view wire.StudentView
	err := c.get(ctx, "/v1/students/"+c.roster.probe.id+"?fields=", &view)
	return view.Model, err
}

// sealAndCount seals the log's tail, and waits until the monitor has counted it.
func (c *yearCluster) sealAndCount(ctx context.Context) error {
	log, err := c.API.AttemptLog(ctx)
	if err != nil {
		return err
	}
	if _, err := c.API.SealAttempts(ctx, log.Last); err != nil {
		return err
	}
	err = c.PollUntil(ctx, "the live item sums", func() (bool, error) {
		model, err := c.servedModel(ctx)
		return model != nil && model.Learned == log.Last, err
	})
	if err != nil {
		return err
	}
	// The alert rules analyse the new counts within a second. Without this pause, only some samples would include that.
	sleep.For(ctx, time.Second)
	return nil
}

// restartCoordinator returns the time from the start of the new process until it is ready.
func (c *yearCluster) restartCoordinator(ctx context.Context, mebibytes int) (time.Duration, error) {
	c.web.CloseIdleConnections()
	if c.Runs(coordinator) {
		if err := c.Terminate(coordinator); err != nil {
			return 0, err
		}
	}
	began := time.Now()
	if err := c.withMemoryLimit(mebibytes, func() error { return c.Start(coordinator) }); err != nil {
		return 0, err
	}
	var notReady error
	_ = poll.Every(20*time.Millisecond).Wait(ctx, func() bool { // notReady has the reason
		_, notReady = fetch(ctx, c.HTTP, "/ready")
		return notReady == nil || c.Exited(coordinator)
	})
	return time.Since(began), notReady
}

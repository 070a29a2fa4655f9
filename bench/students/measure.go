package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cohort/bench/chaos"
	"cohort/coordinator/wire"
)

// costs holds the measurements for one workload size. Times are CPU seconds, except for rebuildElapsed, which is
// wall-clock seconds.
type costs struct {
	attempt, coldRead, page, firstPage float64
	erase, rewrite, retrain            float64
	rebuild, rebuildElapsed            float64

	diskUsage
	encrypted                       float64 // size of the index and the segments with encryption at rest, in bytes per attempt
	coordinatorMemory, workerMemory float64 // peak resident bytes
}

// step is one stage of a measurement.
type step struct {
	name string
	run  func(context.Context, *costs) error
}

func (c *cluster) runSteps(ctx context.Context, into *costs, steps ...step) error {
	for _, s := range steps {
		began := time.Now()
		before := c.cpu(c.IDs()...)
		if err := s.run(ctx, into); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		c.log.Info("finished a step", "step", s.name, "elapsed", time.Since(began).Round(100*time.Millisecond),
			"cpu", fmt.Sprintf("%.2fs", c.cpu(c.IDs()...)-before))
	}
	return nil
}

// measureAll measures everything except the encrypted size.
func (c *cluster) measureAll(ctx context.Context, into *costs) error {
	return c.runSteps(ctx, into,
		step{"restore the attempt log", func(ctx context.Context, _ *costs) error { return c.restore(ctx, c.workload) }},
		step{"rebuild the index, train and deploy", c.rebuildAndDeploy},
		step{"list students", c.measurePages},
		step{"measure the disk", func(_ context.Context, into *costs) (err error) {
			into.diskUsage, err = c.measureDisk()
			return err
		}},
		step{"read students and record attempts", c.measureRequests},
		step{"send live attempts", func(ctx context.Context, _ *costs) error { return c.sendLiveAttempts(ctx) }},
		step{"erase a student", c.measureErasure},
		step{"retrain", c.measureRetraining},
		step{"measure memory", c.measureMemory},
	)
}

// measureEncrypted measures the disk usage of a cluster with encryption at rest.
func (c *cluster) measureEncrypted(ctx context.Context, into *costs) error {
	return c.runSteps(ctx, into, step{"restore the attempt log and rebuild the index", func(ctx context.Context, into *costs) error {
		if err := c.restore(ctx, c.workload); err != nil {
			return err
		}
		if err := c.awaitIndex(ctx); err != nil {
			return err
		}
		// An index may build its list of students lazily, so request the list before measuring the disk.
		if err := errors.Join(c.listPage(ctx, ""), c.settle(ctx)); err != nil {
			return err
		}
		u, err := c.measureDisk()
		into.encrypted = u.index + u.segments
		return err
	}})
}

// jobFile is a pipeline that trains for one epoch on the whole attempt log. The model's accuracy does not matter.
const jobFile = `name: ` + modelName + `
kind: pipeline
source: {kind: attempts}
mask: {key: "env:MASK_KEY"}
split: {test: 0.02, valid: 0.02}
model: {kind: rekt}
train: {epochs: 1, batch: 256}
gates: {auc: 0, accuracy: 0, improvement: 0, quality: false}
register: {model: ` + modelName + `, promote: true}
deploy: {replicas: 1, p99_ms: 60000, calibration: 1}
`

// rebuildAndDeploy trains and deploys the model while the coordinators rebuild their indexes.
func (c *cluster) rebuildAndDeploy(ctx context.Context, into *costs) error {
	before := c.cpu(c.coordinators[0])
	began := time.Now()
	if err := c.Start(worker); err != nil {
		return err
	}
	job, err := c.API.Submit(ctx, jobFile)
	if err != nil {
		return err
	}
	if err := c.awaitIndex(ctx); err != nil {
		return err
	}
	into.rebuild = c.cpu(c.coordinators[0]) - before
	into.rebuildElapsed = time.Since(began).Seconds()
	c.log.Info("the index is rebuilt", "elapsed", time.Since(began).Round(100*time.Millisecond))
	if err := c.awaitJob(ctx, job.ID); err != nil {
		return err
	}
	return c.measureIdle(ctx)
}

// awaitIndex waits until the leader finds all attempts of the last student.
func (c *cluster) awaitIndex(ctx context.Context) error {
	return c.PollUntil(ctx, "the index", func() (bool, error) {
		var view wire.StudentView
		err := c.get(ctx, "/v1/students/"+studentID(c.students-1), &view)
		if errors.Is(err, errUnavailable) {
			return false, nil
		}
		if err == nil && view.Answers != attemptsPerStudent {
			err = fmt.Errorf("the last student has %d answers, want %d", view.Answers, attemptsPerStudent)
		}
		return true, err
	})
}

// awaitJob waits until a job has succeeded.
func (c *cluster) awaitJob(ctx context.Context, id string) error {
	var job chaos.Job
	err := c.PollUntil(ctx, "job "+id, func() (done bool, err error) {
		job, err = c.Status(ctx, id)
		return job.Status.Final(), err
	})
	if err == nil && job.Status != wire.Done {
		err = fmt.Errorf("job %s has status %s: %s", id, job.Status, job.Reason)
	}
	return err
}

func (c *cluster) measureMemory(_ context.Context, into *costs) error {
	for _, id := range c.IDs() {
		peak, err := c.PeakMemory(id)
		if err != nil {
			return err
		}
		if id == worker {
			into.workerMemory = float64(peak)
		} else {
			into.coordinatorMemory = max(into.coordinatorMemory, float64(peak))
		}
	}
	return nil
}

package main

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	"cohort/coordinator/wire"
)

// measureErasure erases a student whose data is in three places: the attempt log, the training data, and the running
// sums that update item difficulty online.
func (c *cluster) measureErasure(ctx context.Context, into *costs) error {
	// Draining the worker delays the retraining job. The worker keeps its replica, because no other worker can take it.
	if err := c.API.Drain(ctx, worker); err != nil {
		return err
	}
	total, err := c.cost(ctx, func() error { return c.erase(ctx, erasedStudent) })
	if err != nil {
		return err
	}
	for k, id := range c.coordinators {
		metrics, err := fetch(ctx, c.Addrs[k], "/metrics")
		if err != nil {
			return err
		}
		cpu := phaseSeconds(string(metrics), "cohort_erasure_phase_cpu_seconds_total")
		elapsed := phaseSeconds(string(metrics), "cohort_erasure_phase_seconds_total")
		c.log.Info("measured the phases of the erasure", "node", id, "cpu", cpu, "elapsed", elapsed)
		into.rewrite += cpu["datasets"] - c.idle[id]*elapsed["datasets"] // subtract the idle load, as c.cost does
	}
	into.erase = total - into.rewrite
	return nil
}

// phaseSeconds returns a counter's values by the label "phase". A binary that lacks the counter yields an empty map.
func phaseSeconds(metrics, counter string) map[string]float64 {
	seconds := map[string]float64{}
	sample := regexp.MustCompile(`(?m)^` + counter + `\{[^}]*phase="(\w+)"[^}]*\} (\S+)`)
	for _, match := range sample.FindAllStringSubmatch(metrics, -1) {
		seconds[match[1]], _ = strconv.ParseFloat(match[2], 64) // Prometheus's text format has only numbers here
	}
	return seconds
}

// erase erases a student. It waits until no disk holds the student's data, and until the running sums that update item
// difficulty online have been rebuilt.
func (c *cluster) erase(ctx context.Context, student int) error {
	if err := c.backdateBlobs(); err != nil {
		return err
	}
	request := wire.ForgetStudentsRequest{Students: []wire.StudentToForget{{Student: studentID(student)}}}
	if _, err := c.API.ForgetStudents(ctx, request); err != nil {
		return err
	}
	backdated := false
	err := c.PollUntil(ctx, "the erasure", func() (bool, error) {
		r, err := c.API.Forgotten(ctx)
		if err != nil || slices.ContainsFunc(r.Students, func(s *wire.ForgottenStudent) bool { return s.Erased == 0 }) {
			return false, err
		}
		if len(r.Disks) > 0 && !backdated {
			backdated = true
			err = c.backdateBlobs()
		}
		return len(r.Disks) == 0, err
	})
	if err != nil {
		return err
	}
	return c.awaitItemSums(ctx)
}

// backdateBlobs makes all blobs look old. Otherwise, an erasure would wait an hour before it deletes unreferenced
// blobs.
func (c *cluster) backdateBlobs() (err error) {
	old := time.Now().Add(-2 * wire.LeastGrace)
	for _, id := range c.coordinators {
		err = errors.Join(err, walkFiles(filepath.Join(c.Dir, id, "blobs"), func(path string, _ fs.FileInfo) error { return os.Chtimes(path, old, old) }))
	}
	return err
}

// measureRetraining lets the worker run the retraining job that the erasure submitted, and measures the job's cost.
func (c *cluster) measureRetraining(ctx context.Context, into *costs) (err error) {
	var job string
	err = c.PollUntil(ctx, "the retraining job", func() (bool, error) {
		var m wire.ModelVersion
		err := c.get(ctx, "/v1/models/"+modelName+"/versions/1", &m)
		if m.Remaining != nil {
			job = m.Remaining.Job
		}
		return job != "", err
	})
	if err != nil {
		return err
	}
	into.retrain, err = c.cost(ctx, func() error {
		if err := c.API.Undrain(ctx, worker); err != nil {
			return err
		}
		err := c.awaitJob(ctx, job)
		// The new version trains for only one epoch, so it may fail the AUC gate by chance. The measurement is still
		// valid if the version was registered.
		if err != nil && c.get(ctx, "/v1/models/"+modelName+"/versions/2", new(wire.ModelVersion)) == nil {
			c.log.Warn("the retrained version was not deployed", "error", err)
			return nil
		}
		return err
	})
	return err
}

package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"cohort/dataplane/support/sleep"
)

// cpu returns the CPU seconds that the nodes have used since they started.
func (c *cluster) cpu(ids ...string) (seconds float64) {
	for _, id := range ids {
		seconds += c.CPU(id).Seconds()
	}
	return seconds
}

// load returns the CPU seconds per second that each node uses during the next interval, and their sum.
func (c *cluster) load(ctx context.Context, interval time.Duration) (byNode map[string]float64, sum float64) {
	byNode = map[string]float64{}
	began := time.Now()
	for _, id := range c.IDs() {
		byNode[id] = c.cpu(id)
	}
	sleep.For(ctx, interval)
	for id, before := range byNode {
		byNode[id] = (c.cpu(id) - before) / time.Since(began).Seconds()
		sum += byNode[id]
	}
	return byNode, sum
}

// quietLoad is the CPU load per node, in cores, below which background work such as compaction counts as finished.
const quietLoad = 0.035

// settle waits until the nodes have finished their background work.
func (c *cluster) settle(ctx context.Context) error { return c.awaitQuiet(ctx, time.Second) }

// awaitQuiet waits until the nodes have been idle for the given interval.
func (c *cluster) awaitQuiet(ctx context.Context, interval time.Duration) error {
	return c.PollUntil(ctx, "the nodes to become idle", func() (bool, error) {
		_, load := c.load(ctx, interval)
		return load < quietLoad*float64(len(c.IDs())), nil
	})
}

// measureIdle measures the CPU load of the idle nodes, which the cost method subtracts.
func (c *cluster) measureIdle(ctx context.Context) error {
	err := c.settle(ctx)
	c.idle, c.idleSum = c.load(ctx, 5*time.Second)
	c.log.Info("measured the idle load", "cores", fmt.Sprintf("%.3f", c.idleSum))
	return err
}

// cost runs the given function, and returns the CPU seconds that all nodes spend on it, including the background
// activity that it causes. It subtracts the idle load.
func (c *cluster) cost(ctx context.Context, work func() error) (float64, error) {
	before := c.cpu(c.IDs()...)
	began := time.Now()
	if err := work(); err != nil {
		return 0, err
	}
	err := c.settle(ctx)
	return max(0, c.cpu(c.IDs()...)-before-c.idleSum*time.Since(began).Seconds()), err
}

// diskUsage is the size of a coordinator's files, in bytes per attempt.
type diskUsage struct {
	index, segments float64
	training        float64 // all other blobs: datasets, features, shards and the model
}

// measureDisk returns the disk usage of the first coordinator.
func (c *cluster) measureDisk() (u diskUsage, err error) {
	missing := map[string]bool{}
	for _, s := range c.sealed {
		missing[s.Hash] = true
	}
	dir := filepath.Join(c.Dir, c.coordinators[0])
	n := float64(c.attempts())
	err = errors.Join(
		walkFiles(filepath.Join(dir, "gateway"), func(_ string, f fs.FileInfo) error {
			u.index += float64(f.Size()) / n
			return nil
		}),
		walkFiles(filepath.Join(dir, "blobs"), func(_ string, f fs.FileInfo) error {
			if missing[f.Name()] {
				delete(missing, f.Name())
				u.segments += float64(f.Size()) / n
			} else {
				u.training += float64(f.Size()) / n
			}
			return nil
		}),
	)
	if err == nil && (u.index == 0 || len(missing) > 0) {
		err = fmt.Errorf("the data directory is incomplete: the index is empty, or %d segments are missing from %s", len(missing), dir)
	}
	return u, err
}

// walkFiles calls visit for each file below dir. It ignores files that a node removes in the meantime.
func walkFiles(dir string, visit func(path string, f fs.FileInfo) error) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = entry.Info()
		}
		if err == nil && info.Mode().IsRegular() {
			err = visit(path, info)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
}

package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"cohort/dataplane/support/sleep"
)

// regularSeal is the number of attempts after which a busy cluster seals its log, as in package attempts.
const regularSeal = 10_000

// A sample is one round or turn of one row. Its arrays have the coordinator's value and then the worker's.
type sample struct {
	requests int
	cpu      [2]float64 // seconds for all requests
	memory   [2]int64   // peak anonymous resident bytes
	elapsed  time.Duration

	indexBytes int64           // only for a restart
	responses  []burstResponse // only for a burst
}

type burstResponse struct {
	status    int // 0 if there was no response
	predicted bool
}

// nodeCost returns a node's CPU milliseconds per request.
func (s sample) nodeCost(node int) float64 { return 1e3 * s.cpu[node] / float64(s.requests) }

// cost returns the CPU milliseconds per request.
func (s sample) cost() float64 { return s.nodeCost(0) + s.nodeCost(1) }

// yearResults holds the samples of each row.
type yearResults map[string][]sample

// sumTurns replaces the turns of each row of loops with their rounds. A sum includes rare costs, which a median would omit.
func (r yearResults) sumTurns(perRound int) {
	for _, row := range []string{rowShort, rowYear, rowShortLean, rowYearLean, rowLate, rowLong} {
		var rounds []sample
		for turns := range slices.Chunk(r[row], perRound) {
			rounds = append(rounds, sumSamples(turns))
		}
		r[row] = rounds
	}
}

func sumSamples(samples []sample) (sum sample) {
	for _, s := range samples {
		sum.requests += s.requests
		sum.elapsed += s.elapsed
		for node := range s.cpu {
			sum.cpu[node] += s.cpu[node]
			sum.memory[node] = max(sum.memory[node], s.memory[node])
		}
	}
	return sum
}

func (c *yearCluster) addSample(row string, s sample) {
	c.results[row] = append(c.results[row], s)
	c.log.Info("took a sample", "row", row, "requests", s.requests, "cpu_ms", fmt.Sprintf("%.2f+%.2f", s.nodeCost(0), s.nodeCost(1)),
		"elapsed", s.elapsed.Round(10*time.Millisecond))
}

// record adds the cost of work to a row.
func (c *yearCluster) record(ctx context.Context, row string, work func(*sample) error) error {
	profiles := c.startProfiles(ctx, row)
	s, err := c.takeSample(ctx, work)
	if err := errors.Join(err, profiles.Wait()); err != nil {
		return fmt.Errorf("row %s: %w", row, err)
	}
	c.addSample(row, s)
	return nil
}

// recordWrites is like record, but includes sealing and the monitor. A sample seals far fewer attempts than a busy
// cluster does, so it pays only its fraction of the fixed cost. The whole cost would bring all ratios closer to 1.
func (c *yearCluster) recordWrites(ctx context.Context, row string, send func() (int, error)) error {
	return c.record(ctx, row, func(s *sample) (err error) {
		if s.requests, err = send(); err != nil {
			return err
		}
		for node, fixed := range c.sealCost {
			s.cpu[node] -= fixed * (1 - float64(s.requests%regularSeal)/regularSeal)
		}
		return c.sealAndCount(ctx)
	})
}

// measureSealCost measures the cost of sealing and counting that does not depend on the number of attempts.
func (c *yearCluster) measureSealCost(ctx context.Context) error {
	var rounds []sample
	for range 3 {
		s, err := c.takeSample(ctx, func(*sample) error {
			if err := c.sendLoop(ctx, c.roster.probe, false); err != nil {
				return err
			}
			return c.sealAndCount(ctx)
		})
		if err != nil {
			return err
		}
		rounds = append(rounds, s)
	}
	for node := range c.sealCost {
		c.sealCost[node] = median(valuesOf(rounds, func(s sample) float64 { return s.cpu[node] }))
	}
	c.log.Info("measured the fixed cost of sealing", "cpu_seconds", fmt.Sprintf("%.4f", c.sealCost))
	return nil
}

func (c *yearCluster) nodeCPU() [2]float64 { return [2]float64{c.cpu(coordinator), c.cpu(worker)} }

// takeSample measures work until the nodes are idle again. It subtracts their idle load.
func (c *yearCluster) takeSample(ctx context.Context, work func(*sample) error) (s sample, err error) {
	watching, stop := context.WithCancel(ctx)
	peaks := make(chan [2]int64)
	go func() { peaks <- c.watchMemory(watching, math.MaxInt64) }()
	before := c.nodeCPU()
	began := time.Now()
	err = work(&s)
	s.elapsed = time.Since(began)
	if err == nil {
		err = c.awaitQuiet(ctx, 100*time.Millisecond)
	}
	for node, id := range c.IDs() {
		s.cpu[node] += c.cpu(id) - before[node] - c.idle[id]*time.Since(began).Seconds()
	}
	stop()
	s.memory = <-peaks
	return s, err
}

// watchMemory returns each node's peak anonymous memory until ctx ends or the coordinator has cutoff bytes.
// The kernel's own peak includes the mapped index.
func (c *yearCluster) watchMemory(ctx context.Context, cutoff int64) (peaks [2]int64) {
	for peaks[0] < cutoff && sleep.For(ctx, 20*time.Millisecond) {
		for node, id := range c.IDs() {
			size, _ := c.AnonymousMemory(id) // requests fail if the node has exited
			peaks[node] = max(peaks[node], size)
		}
	}
	return peaks
}

// startProfiles profiles both nodes if -profiles is set.
func (c *yearCluster) startProfiles(ctx context.Context, row string) *errgroup.Group {
	profiles := &errgroup.Group{}
	if c.options.year.profiles == "" {
		return profiles
	}
	for node, addr := range map[string]string{"coordinator": c.HTTP, "worker": c.workerHTTP} {
		name := fmt.Sprintf("%s.%s.%s.%d", c.course, row, node, len(c.results[row])+1)
		profiles.Go(func() error { return c.saveProfiles(ctx, name, addr) })
	}
	return profiles
}

// saveProfiles records a node's CPU profile for a little longer than a turn sends loops, and then its heap profile.
func (c *yearCluster) saveProfiles(ctx context.Context, name, addr string) error {
	o := c.options.year
	if err := os.MkdirAll(o.profiles, 0o700); err != nil {
		return err
	}
	for _, kind := range [][2]string{{"cpu", fmt.Sprint("profile?seconds=", int(o.sampling.Seconds())+3)}, {"heap", "heap"}} {
		profile, err := fetch(ctx, addr, "/v1/debug/pprof/"+kind[1])
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(o.profiles, name+"."+kind[0]), profile, 0o600); err != nil {
			return err
		}
	}
	return nil
}

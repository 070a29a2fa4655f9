package main

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	coldSample    = 60  // students per round of a first request
	lateStudents  = 100 // active students who send late answers and corrections
	lateLoops     = 8   // per turn, for each of the lateStudents
	longLoops     = 40  // per turn, for each of the longStudents
	burstAttempts = 30
)

// A measurement adds one sample to a cluster's results.
type measurement func(*yearCluster, context.Context) error

// A phase prepares the clusters, and then repeats its measurements.
type phase struct {
	name         string
	prepare      func(*yearCluster, context.Context) error // may be nil
	rounds       int
	measurements []measurement
}

// yearPhases returns the phases that the selected rows need.
func yearPhases(o options) []phase {
	phases := []phase{
		{name: "restore, train and deploy", prepare: (*yearCluster).setUp},
		{name: "measure the idle load", prepare: (*yearCluster).measureIdle},
	}
	add := func(p phase, groups ...string) {
		if o.year.selects(groups...) {
			phases = append(phases, p)
		}
	}
	add(phase{rounds: o.pairs, measurements: []measurement{firstRequests(rowFirst)}}, "first")
	add(phase{name: "activate the students", prepare: (*yearCluster).activateStudents}, "warm", "lean", "late", "data", "version")
	add(phase{rounds: o.pairs, measurements: loopMeasurements(&o.year)}, "warm", "lean", "late", "long")
	add(phase{name: "export the live answers", prepare: (*yearCluster).exportLiveAnswers}, "data", "version")
	add(phase{"load new data", (*yearCluster).loadNewData, o.pairs, []measurement{firstRequests(rowNewData)}}, "data")
	add(phase{"deploy a new version", (*yearCluster).deployVersion, o.pairs, []measurement{firstRequests(rowNewVersion)}}, "version")
	add(phase{rounds: o.pairs, measurements: []measurement{(*yearCluster).measureRestart}}, "restart")
	for range o.year.bursts {
		add(phase{"restart with less memory", (*yearCluster).prepareBurst, 1, []measurement{(*yearCluster).measureBurst}}, "burst")
	}
	return phases
}

// loopMeasurements returns one round of the selected loops. The rows take several turns, so that neither a drift of the
// machine's speed nor a single garbage collection decides their ratios.
func loopMeasurements(o *yearOptions) (all []measurement) {
	add := func(m measurement, groups ...string) {
		if o.selects(groups...) {
			all = append(all, m)
		}
	}
	all = append(all, (*yearCluster).measureSealCost) // in each round, because it grows with the live counts
	for turn := range o.turns {
		add(shortLoops(rowShort, turn, false), "warm", "late", "long")
		add(yearLoops(rowYear, false), "warm")
		add(shortLoops(rowShortLean, turn, true), "lean")
		add(yearLoops(rowYearLean, true), "lean")
		if turn == 0 {
			add(lateAnswers(rowLateChange, (*yearCluster).lateLearners), "late")
		}
		add(furtherLoops(rowLate, (*yearCluster).lateLearners, lateLoops), "late")
		if turn == 0 {
			add(lateAnswers(rowLongChange, (*yearCluster).longLearners), "long")
		}
		add(furtherLoops(rowLong, (*yearCluster).longLearners, longLoops), "long")
	}
	return all
}

func (c *yearCluster) longLearners() []*learner { return c.roster.long }

func (c *yearCluster) lateLearners() []*learner {
	_, late := c.splitActive()
	return late
}

// splitActive divides the active students by whether they send late answers and corrections.
func (c *yearCluster) splitActive() (punctual, late []*learner) {
	all := c.roster.active
	n := len(all) - min(lateStudents, len(all)/4)
	return all[:n], all[n:]
}

// firstRequests measures a request for the next question. Each round has other students, and so have the two rows that
// follow new data.
func firstRequests(row string) measurement {
	return func(c *yearCluster, ctx context.Context) error {
		students, _ := c.splitActive()
		n := min(coldSample, len(students)/(2*c.options.pairs))
		batch := len(c.results[row])
		if row == rowNewVersion {
			batch += c.options.pairs
		}
		return c.record(ctx, row, func(s *sample) (err error) {
			s.requests, err = c.askAll(ctx, students[batch*n:][:n])
			return err
		})
	}
}

func (c *yearCluster) askAll(ctx context.Context, students []*learner) (int, error) {
	return forEachStudent(ctx, students, func(ctx context.Context, s *learner) error { return c.askNext(ctx, s, "") })
}

// activateStudents sends a loop for each active student, in the order of the measured loops.
func (c *yearCluster) activateStudents(ctx context.Context) error {
	_, err := forEachStudent(ctx, c.roster.active, func(ctx context.Context, s *learner) error { return c.sendLoop(ctx, s, false) })
	if err != nil {
		return err
	}
	return c.sealAndCount(ctx)
}

// shortLoops has other students in each turn, so that their histories stay short. It reads them first, because the long
// histories may have evicted them from a cache.
func shortLoops(row string, turn int, lean bool) measurement {
	return func(c *yearCluster, ctx context.Context) error {
		n := c.options.year.loops
		students := c.roster.short[turn*n:][:n]
		if _, err := c.askAll(ctx, students); err != nil {
			return err
		}
		return c.measureLoops(ctx, row, students, n, lean)
	}
}

// yearLoops continues with the student who has waited longest, so every loop misses an LRU cache that is too small.
func yearLoops(row string, lean bool) measurement {
	return func(c *yearCluster, ctx context.Context) error {
		students, _ := c.splitActive()
		first := c.punctualLoops % len(students)
		if err := c.measureLoops(ctx, row, slices.Concat(students[first:], students[:first]), c.options.year.loops, lean); err != nil {
			return err
		}
		turns := c.results[row]
		c.punctualLoops += turns[len(turns)-1].requests
		return nil
	}
}

// measureLoops sends up to n loops for the students in turn.
func (c *yearCluster) measureLoops(ctx context.Context, row string, students []*learner, n int, lean bool) error {
	return c.recordWrites(ctx, row, func() (int, error) {
		return traffic{limit: c.options.year.sampling}.repeat(ctx, n, func(ctx context.Context, k int) error {
			return c.sendLoop(ctx, students[k%len(students)], lean)
		})
	})
}

// lateAnswers measures a late answer or correction together with the following loop.
func lateAnswers(row string, group func(*yearCluster) []*learner) measurement {
	return func(c *yearCluster, ctx context.Context) error {
		round := len(c.results[row])
		return c.recordWrites(ctx, row, func() (int, error) {
			return forEachStudent(ctx, group(c), func(ctx context.Context, s *learner) error {
				if err := c.changePast(ctx, s, round); err != nil {
					return err
				}
				return c.sendLoop(ctx, s, false)
			})
		})
	}
}

// furtherLoops measures the loops that follow lateAnswers.
func furtherLoops(row string, group func(*yearCluster) []*learner, loopsEach int) measurement {
	return func(c *yearCluster, ctx context.Context) error {
		students := group(c)
		return c.measureLoops(ctx, row, students, min(c.options.year.loops, loopsEach*len(students)), false)
	}
}

// measureRestart leaves the coordinator stopped, so that its background work does not delay the other cluster's start.
func (c *yearCluster) measureRestart(ctx context.Context) error {
	elapsed, err := c.restartCoordinator(ctx, coordinatorMemory(c.course))
	if err != nil {
		return err
	}
	s := sample{requests: 1, elapsed: elapsed, cpu: [2]float64{c.cpu(coordinator)}}
	if err := c.Terminate(coordinator); err != nil {
		return err
	}
	err = walkFiles(filepath.Join(c.Dir, coordinator, "gateway"), func(_ string, f fs.FileInfo) error {
		s.indexBytes += f.Size()
		return nil
	})
	c.addSample(rowRestart, s)
	return err
}

func (c *yearCluster) prepareBurst(ctx context.Context) error {
	if _, err := c.restartCoordinator(ctx, burstMemory); err != nil {
		return err
	}
	return c.awaitServing(ctx)
}

// measureBurst ends the burst early if the coordinator uses far too much memory, because its garbage collector would
// then run for minutes. It leaves the coordinator stopped.
func (c *yearCluster) measureBurst(ctx context.Context) error {
	s := sample{requests: burstAttempts}
	before := c.nodeCPU()
	began := time.Now()
	profiles := c.startProfiles(ctx, rowBurst)
	running, stop := context.WithCancel(ctx)
	var sender sync.WaitGroup
	sender.Go(func() {
		defer stop()
		s.responses = c.sendBurst(running)
	})
	s.memory = c.watchMemory(running, burstCutoff<<20)
	stop()
	sender.Wait()
	s.elapsed = time.Since(began)
	for node, used := range c.nodeCPU() {
		s.cpu[node] = used - before[node]
	}
	c.addSample(rowBurst, s)
	return errors.Join(ctx.Err(), profiles.Wait(), c.Signal(coordinator, syscall.SIGKILL))
}

// sendBurst sends concurrent attempts for the demo account. Each is a day older than the previous attempt.
func (c *yearCluster) sendBurst(ctx context.Context) []burstResponse {
	responses := make([]burstResponse, burstAttempts)
	var all sync.WaitGroup
	for k := range responses {
		a := c.newAnswer(c.roster.demo, time.Now().AddDate(0, 0, -k))
		all.Go(func() {
			if status, text, err := c.request(ctx, http.MethodPost, c.roster.demo, "/attempts", a); err == nil {
				responses[k] = burstResponse{status, hasPrediction(text)}
			}
		})
	}
	all.Wait()
	return responses
}

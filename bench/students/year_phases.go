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
	lateLoops     = 8   // per round, for each of the lateStudents
	longLoops     = 40  // per round, for each of the longStudents
	burstAttempts = 30
)

// A measurement adds one round to a cluster's results.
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

// loopMeasurements returns the selected loops. They share their rounds, so that a drift of the machine's speed does not
// affect their ratios.
func loopMeasurements(o *yearOptions) (all []measurement) {
	all = append(all, (*yearCluster).measureSealCost) // in each round, because it grows with the live counts
	if o.selects("warm", "late", "long") {
		all = append(all, shortLoops(rowShort, false))
	}
	if o.selects("warm") {
		all = append(all, yearLoops(rowYear, false))
	}
	if o.selects("lean") {
		all = append(all, shortLoops(rowShortLean, true), yearLoops(rowYearLean, true))
	}
	if o.selects("late") {
		all = append(all, func(c *yearCluster, ctx context.Context) error {
			_, late := c.splitActive()
			return c.measureLate(ctx, rowLateChange, rowLate, late, lateLoops)
		})
	}
	if o.selects("long") {
		all = append(all, func(c *yearCluster, ctx context.Context) error {
			return c.measureLate(ctx, rowLongChange, rowLong, c.roster.long, longLoops)
		})
	}
	return all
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

// shortLoops reads its students first, because the long histories may have evicted them from a cache.
func shortLoops(row string, lean bool) measurement {
	return func(c *yearCluster, ctx context.Context) error {
		if _, err := c.askAll(ctx, c.roster.short); err != nil {
			return err
		}
		return c.measureLoops(ctx, row, c.roster.short, c.options.year.loops, lean)
	}
}

// yearLoops continues with the student who has waited longest, so every loop misses an LRU cache that is too small.
func yearLoops(row string, lean bool) measurement {
	return func(c *yearCluster, ctx context.Context) error {
		students, _ := c.splitActive()
		first := c.turn % len(students)
		if err := c.measureLoops(ctx, row, slices.Concat(students[first:], students[:first]), c.options.year.loops, lean); err != nil {
			return err
		}
		rounds := c.results[row]
		c.turn += rounds[len(rounds)-1].requests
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

// measureLate measures a late answer or correction together with the following loop, and then the further loops.
func (c *yearCluster) measureLate(ctx context.Context, changeRow, loopRow string, students []*learner, loopsEach int) error {
	round := len(c.results[changeRow])
	err := c.recordWrites(ctx, changeRow, func() (int, error) {
		return forEachStudent(ctx, students, func(ctx context.Context, s *learner) error {
			if err := c.changePast(ctx, s, round); err != nil {
				return err
			}
			return c.sendLoop(ctx, s, false)
		})
	})
	if err != nil {
		return err
	}
	return c.measureLoops(ctx, loopRow, students, min(c.options.year.loops, loopsEach*len(students)), false)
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

package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"golang.org/x/sync/errgroup"

	"cohort/coordinator/wire"
)

const (
	attemptsPerStudent = 30
	itemsPerCourse     = 200
	skillsPerCourse    = 20
	concurrentRequests = 16
)

// workload describes the attempts of one run. Students are assigned to the courses in turn, and take turns to answer, so
// every segment of the attempt log has answers of every course.
type workload struct {
	students int
	batch    int // attempts per request
}

// cost sends a run's attempts, and returns the CPU seconds that the coordinator uses until the live statistics include them.
// Runs are numbered from 0.
func (w workload) cost(ctx context.Context, c *cluster, run int) (seconds float64, err error) {
	before := c.CPU(coordinator)
	if err := w.send(ctx, c, run); err != nil {
		return 0, fmt.Errorf("send attempts: %w", err)
	}
	if _, err := c.API.SealAttempts(ctx, 0); err != nil {
		return 0, fmt.Errorf("seal the attempt log: %w", err)
	}

	// The leader updates the courses in the order of their names. A student's first answer has no prediction to count.
	last := courseName(c.courses - 1)
	want := (run + 1) * (w.students / c.courses) * (attemptsPerStudent - 1)
	err = c.PollUntil(ctx, "the live statistics", func() (bool, error) {
		live, err := c.API.Live(ctx, last, 0, 0)
		return int(live.Answers) >= want, err
	})
	return (c.CPU(coordinator) - before).Seconds(), err
}

// send sends a run's attempts. Their students, items and outcomes do not depend on the number of courses.
func (w workload) send(ctx context.Context, c *cluster, run int) error {
	draw := rand.New(rand.NewPCG(uint64(run), 0))
	began := time.Now().Add(-time.Hour)
	for first := 0; first < attemptsPerStudent; first += w.batch {
		var requests errgroup.Group
		requests.SetLimit(concurrentRequests)
		for student := range w.students {
			batch := w.drawBatch(draw, began, first)
			requests.Go(func() error {
				_, err := c.API.SendAttempts(ctx, courseName(student%c.courses), fmt.Sprint("student-", run, "-", student), batch)
				return err
			})
		}
		if err := requests.Wait(); err != nil {
			return err
		}
	}
	return nil
}

// drawBatch returns the attempts of one request. first is the number of the student's earlier attempts.
func (w workload) drawBatch(draw *rand.Rand, began time.Time, first int) (batch []wire.Attempt) {
	for k := first; k < min(first+w.batch, attemptsPerStudent); k++ {
		item := draw.IntN(itemsPerCourse)
		batch = append(batch, wire.Attempt{
			ID:      fmt.Sprint(k),
			Item:    fmt.Sprint("item-", item),
			Skill:   fmt.Sprint("skill-", item%skillsPerCourse),
			Correct: draw.IntN(3) > 0,
			Time:    began.Add(time.Duration(k) * time.Minute).UnixMicro(),
		})
	}
	return batch
}

package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"
	"sync"
)

// An experiment lets the same students follow different policies.
type experiment struct {
	world    *world
	trained  *version
	students int
	horizons []int // the numbers of answers after which the students are measured, ascending
}

// A result has the outcomes of one arm.
type result struct {
	arm      arm
	sessions []*session
	outcomes map[int][]outcome // by horizon and student
}

// run lets every student follow an arm. No policy knows the horizon, so one session serves all horizons.
func (e *experiment) run(ctx context.Context, a arm) (*result, error) {
	r := &result{arm: a, sessions: make([]*session, e.students), outcomes: map[int][]outcome{}}
	for _, horizon := range e.horizons {
		r.outcomes[horizon] = make([]outcome, e.students)
	}
	threads := runtime.GOMAXPROCS(0)
	failures := make([]error, threads)
	var running sync.WaitGroup
	for thread := range threads {
		running.Go(func() {
			for n := thread; n < e.students && failures[thread] == nil; n += threads {
				failures[thread] = e.runStudent(ctx, a, n, r)
			}
		})
	}
	running.Wait()
	if err := errors.Join(failures...); err != nil {
		return nil, fmt.Errorf("arm %s: %w", a, err)
	}
	return r, nil
}

// runStudent fills in the result of student number n.
func (e *experiment) runStudent(ctx context.Context, a arm, n int, r *result) error {
	s := newSession(e.world, fmt.Sprintf("student-%d", n), firstDay)
	r.sessions[n] = s
	p := a.newPolicy(s, e.trained)
	for _, horizon := range e.horizons {
		if err := s.follow(ctx, p, horizon); err != nil {
			return err
		}
		r.outcomes[horizon][n] = s.outcome()
	}
	return nil
}

// A measure selects one figure of an outcome.
type measure func(outcome) float64

func gained(o outcome) float64 { return o.gained }

func retained(o outcome) float64 { return o.retained }

func mean(outcomes []outcome, of measure) float64 {
	sum := 0.0
	for _, o := range outcomes {
		sum += of(o)
	}
	return sum / float64(len(outcomes))
}

// pairedDifference returns the mean of each student's difference from the baseline, and twice its standard error. It
// needs at least two students.
func pairedDifference(outcomes, baseline []outcome, of measure) (difference, margin float64) {
	difference = mean(outcomes, of) - mean(baseline, of)
	squares := 0.0
	for n := range outcomes {
		deviation := of(outcomes[n]) - of(baseline[n]) - difference
		squares += deviation * deviation
	}
	students := float64(len(outcomes))
	return difference, 2 * math.Sqrt(squares/(students-1)/students)
}

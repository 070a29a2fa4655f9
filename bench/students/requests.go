package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

const (
	clients  = 4 // concurrent requests
	pageSize = 100
	// The numbers of requests, as multiples of cluster.samples.
	pagesPerSample    = 2
	attemptsPerSample = 4
	// maxSampling ends a series of read requests early, so that a slow binary can be measured too.
	maxSampling = 30 * time.Second
	// studentsPerNewcomer is the number of existing students per new student who sends attempts during the benchmark.
	// The new attempts therefore make up 1 % of the log.
	studentsPerNewcomer = 100
)

// samplesFor returns the number of uncached student reads. It depends only on -small, so both sizes get the same
// requests.
func samplesFor(o options) int { return min(2_000, o.small/10) }

// traffic describes how a series of requests is sent.
type traffic struct {
	rate  int           // requests per second; if 0, each client sends a request as soon as it has a response
	limit time.Duration // no request starts after this time; 0 means no limit
}

// repeat calls request for k from 0 to n-1, and returns the number of calls.
func (t traffic) repeat(ctx context.Context, n int, request func(ctx context.Context, k int) error) (calls int, err error) {
	requests, ctx := errgroup.WithContext(ctx)
	requests.SetLimit(max(clients, t.rate/10))
	for began := time.Now(); calls < n && (t.limit == 0 || time.Since(began) < t.limit); calls++ {
		k := calls
		if t.rate > 0 {
			sleep.For(ctx, time.Duration(k)*time.Second/time.Duration(t.rate)-time.Since(began))
		}
		requests.Go(func() error { return request(ctx, k) })
	}
	return calls, requests.Wait()
}

// costPerRead sends up to n requests. It returns their mean cost and the number sent.
func (c *cluster) costPerRead(ctx context.Context, t traffic, n int, request func(ctx context.Context, k int) error) (mean float64, calls int, err error) {
	t.limit = maxSampling
	total, err := c.cost(ctx, func() (err error) {
		calls, err = t.repeat(ctx, n, request)
		return err
	})
	return total / float64(calls), calls, err
}

func (c *cluster) measurePages(ctx context.Context, into *costs) (err error) {
	if into.firstPage, err = c.cost(ctx, func() error { return c.listPage(ctx, "") }); err != nil {
		return err
	}
	into.page, _, err = c.costPerRead(ctx, traffic{}, pagesPerSample*c.samples, func(ctx context.Context, _ int) error {
		// Masked IDs are uniformly distributed, so a page that starts in the lower half of the ID range is full.
		return c.listPage(ctx, fmt.Sprintf("%016x%016x", rand.Uint64()/2, 0))
	})
	return err
}

func (c *cluster) listPage(ctx context.Context, after string) error {
	var page wire.StudentsReply
	err := c.get(ctx, "/v1/students?limit="+strconv.Itoa(pageSize)+"&after="+after, &page)
	if err == nil && len(page.Students) != pageSize {
		err = fmt.Errorf("a page has %d students, want %d", len(page.Students), pageSize)
	}
	return err
}

func (c *cluster) measureRequests(ctx context.Context, into *costs) error {
	return c.measureStudents(ctx, into, traffic{}, c.samples, attemptsPerSample, func(k int) int { return c.sample(k, c.samples) })
}

// measureStudents reads n students who are in no cache, and then records single attempts for the same students.
func (c *cluster) measureStudents(ctx context.Context, into *costs, t traffic, n, attemptsEach int, student func(k int) int) (err error) {
	read := 0
	singleAttempts := attemptsEach * n
	into.coldRead, read, err = c.costPerRead(ctx, t, n, func(ctx context.Context, k int) error {
		view, err := c.API.Student(ctx, modelName, studentID(student(k)))
		if err == nil && (view.Model == nil || view.Answers != attemptsPerStudent) {
			err = fmt.Errorf("student %s has the wrong answer count (got %d, want %d) or no prediction: %s", view.Student, view.Answers, attemptsPerStudent, view.Why)
		}
		return err
	})
	if err != nil {
		return err
	}
	total, err := c.cost(ctx, func() error {
		_, err := t.repeat(ctx, singleAttempts, func(ctx context.Context, k int) error { return c.send(ctx, student(k%read), 1) })
		if err != nil {
			return err
		}
		return c.sealAndLearn(ctx)
	})
	into.attempt = total / float64(singleAttempts)
	return err
}

// sendLiveAttempts sends new attempts, in proportion to the workload's size. This exposes an erasure whose cost grows
// with the log, for example because it replays these attempts to rebuild the online item updates. The student who will
// be erased sends attempts too.
func (c *cluster) sendLiveAttempts(ctx context.Context) error {
	if err := c.send(ctx, erasedStudent, 5); err != nil {
		return err
	}
	_, err := traffic{}.repeat(ctx, c.students/studentsPerNewcomer, func(ctx context.Context, k int) error {
		return c.send(ctx, c.students+k, attemptsPerStudent)
	})
	if err != nil {
		return err
	}
	if err := c.sealAndLearn(ctx); err != nil {
		return err
	}
	return c.measureIdle(ctx)
}

// send records n new attempts of a student in one request.
func (c *cluster) send(ctx context.Context, student, n int) error {
	random := rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))
	all := make([]wire.Attempt, n)
	for k := range all {
		all[k] = newAttempt(random, student)
	}
	reply, err := c.API.SendAttempts(ctx, modelName, studentID(student), all)
	if err == nil && reply.Model == nil {
		err = fmt.Errorf("an attempt got no prediction: %s", reply.Why)
	}
	return err
}

func (c *cluster) sealAndLearn(ctx context.Context) error {
	if _, err := c.API.SealAttempts(ctx, uint64(c.attempts())); err != nil {
		return err
	}
	return c.awaitItemSums(ctx)
}

// awaitItemSums waits until the replica's online item updates cover the whole attempt log.
func (c *cluster) awaitItemSums(ctx context.Context) error {
	log, err := c.API.AttemptLog(ctx)
	if err != nil {
		return err
	}
	return c.PollUntil(ctx, "the live item sums", func() (bool, error) {
		view, err := c.API.Student(ctx, modelName, studentID(firstOther))
		return view.Model != nil && view.Model.Learned == log.Last, err
	})
}

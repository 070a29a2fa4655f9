package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

// maxErrors is the maximum number of errors that a Traffic keeps.
const maxErrors = 5

// Traffic is an open-loop load generator. It sends requests at a fixed rate, whether or not earlier requests have
// completed. Latency is measured from when a request was due, so it includes any delay in sending.
type Traffic struct {
	start time.Time
	stop  context.CancelFunc
	ended chan struct{}

	mu     sync.Mutex // guards the fields below
	ns     []float64
	failed int
	faults []error
}

// StartTraffic calls the ask function at the given rate per second, with k = 0, 1, …. It stops after n calls, when Stop
// is called, or when ctx is done. An n of 0 means no limit. Stop does not cancel calls in flight.
func StartTraffic(ctx context.Context, rate float64, n int, ask func(ctx context.Context, k int) error) *Traffic {
	due, stop := context.WithCancel(ctx)
	t := &Traffic{start: time.Now(), stop: stop, ended: make(chan struct{})}
	go func() {
		defer close(t.ended)
		defer stop()
		t.run(due, rate, n, func(k int) error { return ask(ctx, k) })
	}()
	return t
}

func (t *Traffic) run(due context.Context, rate float64, n int, ask func(k int) error) {
	var wg sync.WaitGroup
	defer wg.Wait()
	wake := time.NewTimer(0)
	defer wake.Stop()
	for k := 0; n == 0 || k < n; k++ {
		at := t.start.Add(time.Duration(float64(k) / rate * float64(time.Second)))
		if left := time.Until(at); left > 0 {
			wake.Reset(left)
			select {
			case <-wake.C:
			case <-due.Done():
			}
		}
		if due.Err() != nil {
			return
		}
		wg.Go(func() {
			err := ask(k)
			t.note(time.Since(at), err)
		})
	}
}

func (t *Traffic) note(d time.Duration, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ns = append(t.ns, float64(d.Nanoseconds()))
	if err == nil {
		return
	}
	t.failed++
	if len(t.faults) < maxErrors {
		t.faults = append(t.faults, err)
	}
}

// Answered returns the number of requests that have completed so far, and how many of them failed.
func (t *Traffic) Answered() (all, failed int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.ns), t.failed
}

// Stop stops sending, waits for the requests in flight, and returns the summary.
func (t *Traffic) Stop() TrafficSummary {
	t.stop()
	return t.Wait()
}

// Wait waits until the traffic has ended, and returns the summary.
func (t *Traffic) Wait() TrafficSummary {
	<-t.ended
	return t.Sum()
}

// Sum summarizes the requests that have completed so far.
func (t *Traffic) Sum() TrafficSummary {
	t.mu.Lock()
	ns := slices.Clone(t.ns)
	f := TrafficSummary{Requests: len(ns), Failed: t.failed, Faults: errors.Join(t.faults...), took: time.Since(t.start)}
	t.mu.Unlock()
	if f.Requests == 0 {
		return f
	}
	for _, v := range ns {
		f.mean += v / float64(f.Requests)
	}
	slices.Sort(ns)
	f.P50 = quantileOfSorted(ns, 0.50)
	f.P99 = quantileOfSorted(ns, 0.99)
	f.Max = quantileOfSorted(ns, 1)
	return f
}

// TrafficSummary is the summary of a Traffic. Latencies are in nanoseconds.
type TrafficSummary struct {
	Requests, Failed int
	Faults           error // the first few errors, joined
	P50, P99, Max    float64
	mean             float64
	took             time.Duration
}

// Rate returns the number of completed requests per second.
func (f TrafficSummary) Rate() float64 { return float64(f.Requests) / f.took.Seconds() }

func (f TrafficSummary) String() string {
	return fmt.Sprintf("%d requests, %d failed, %.0f/s, p50 %.2f ms, p99 %.2f ms, longest %.1f ms", f.Requests, f.Failed, f.Rate(), f.P50/1e6, f.P99/1e6, f.Max/1e6)
}

// metrics returns the benchmark metrics, or an error if any request failed.
func (f TrafficSummary) metrics() ([]Metric, error) {
	if f.Faults != nil {
		return nil, f.Faults
	}
	return []Metric{{"ns/op", f.mean}, {"requests/s", f.Rate()}, {"p50_us", f.P50 / 1000}, {"p99_us", f.P99 / 1000}}, nil
}

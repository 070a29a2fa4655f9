package gateway

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"cohort/coordinator/scheduler/shadow"
	"cohort/coordinator/serving/scoring"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/panics"
	"cohort/dataplane/support/sleep"
)

// repeatPause is the pause between two repetitions of a model's slow request. A gateway repeats one request at a time, so it
// adds less load than a single client, and even less when the replicas are slow.
const repeatPause = time.Second

// LatencyTrial names the versions whose latency is compared. The zero value means that there is no comparison.
type LatencyTrial struct {
	Candidate, Baseline int     // see wire.Deployment.Trial
	P99MS               float64 // the deployment's latency threshold
}

// latencySample finds out whether a candidate is slow because of its model or because of its circumstances. While the
// candidate exceeds the threshold, the gateway repeats its latest slow request on both versions at the same moment.
//
// The served latencies cannot be compared. The versions serve different students with different caches, and after a
// blue-green switch the baseline serves nothing.
type latencySample struct {
	LatencyTrial

	mu     sync.Mutex  // guards the fields below
	slow   prepareFunc // repeats the candidate's latest slow request; nil if there is none
	slowAt time.Time   // when that request ended
	pairs  shadow.Pairs
	work   float64 // see wire.LiveStats.RelativeWork; 0 until it is known
}

// reuseSample returns the sample that t has for a model's trial, or a new one. It returns nil if there is nothing to
// compare. t may be nil.
func (t *table) reuseSample(name string, trial LatencyTrial) *latencySample {
	if trial.Baseline == 0 || trial.P99MS == 0 {
		return nil
	}
	if t != nil && t.models[name] != nil {
		if sample := t.models[name].sample; sample != nil && sample.LatencyTrial == trial {
			return sample
		}
	}
	return &latencySample{LatencyTrial: trial}
}

// sampleOf returns a model's latency sample, or nil if it has none.
func (g *Gateway) sampleOf(name string) *latencySample {
	if m := g.table.Load().models[name]; m != nil {
		return m.sample
	}
	return nil
}

// keepIfSlow keeps a request to version v for repetition, if v is the candidate and the request has exceeded the threshold.
func (s *latencySample) keepIfSlow(v int, took time.Duration, repeat prepareFunc) {
	if v != s.Candidate || toMilliseconds(took) <= s.P99MS {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.slow = repeat
	s.slowAt = time.Now()
}

// nextRequest returns the request to repeat, given the candidate's current p99 latency. If the candidate is no longer slow,
// it returns nil and empties the sample, so that the pairs cannot count against a later breach.
func (s *latencySample) nextRequest(now time.Time, p99MS float64) prepareFunc {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p99MS <= s.P99MS || now.Sub(s.slowAt) > shadow.PairWindow {
		s.slow = nil
		s.pairs = shadow.Pairs{}
	}
	return s.slow
}

func (s *latencySample) addPair(pair wire.LatencyPair) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pairs.Add(time.Now(), pair)
}

func (s *latencySample) listPairs() []wire.LatencyPair {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pairs.List()
}

func (s *latencySample) relativeWork() float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.work
}

// compareWork sets the relative work of a model's sample, unless it is known. The latency pairs cannot show a version that is slow only
// because it cannot keep up: they discount its queue, and its load also delays the baseline on the same worker.
func (g *Gateway) compareWork(ctx context.Context, m *model) {
	if g.WorkPerAnswer == nil || m.sample.relativeWork() > 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, replicaTimeout)
	defer cancel()
	candidate, candidateErr := g.WorkPerAnswer(ctx, m.name, m.sample.Candidate)
	baseline, baselineErr := g.WorkPerAnswer(ctx, m.name, m.sample.Baseline)
	if err := errors.Join(candidateErr, baselineErr); err != nil {
		g.Logger.Debug("a version's work was not compared with the previous version's", "model", m.name, "error", err)
		return
	}
	m.sample.mu.Lock()
	defer m.sample.mu.Unlock()
	m.sample.work = 1 // if the work of either version is unknown, only their latency counts
	if candidate > 0 && baseline > 0 {
		m.sample.work = float64(candidate) / float64(baseline)
	}
}

// runLatencySamples repeats slow requests until ctx ends.
func (g *Gateway) runLatencySamples(ctx context.Context) {
	for sleep.For(ctx, repeatPause) {
		for _, m := range g.table.Load().models {
			if m.sample != nil {
				g.compareWork(ctx, m)
				g.repeatSlowRequest(ctx, m)
			}
		}
	}
}

// repeatSlowRequest adds a pair to a model's sample, if this gateway finds the candidate slow.
func (g *Gateway) repeatSlowRequest(ctx context.Context, m *model) {
	now := time.Now()
	candidate := m.sample.Candidate
	window := g.meters.windows(now, m.name)[m.name][candidate]
	request := m.sample.nextRequest(now, p99Millis(window.Latency, window.Requests))
	if request == nil {
		return
	}
	pair, err := g.measurePair(ctx, m, request)
	if err != nil {
		g.Logger.Debug("a slow request was not compared with the previous version", "model", m.name, "error", err)
	}
	m.sample.addPair(pair) // a failed pair has no latencies, but it displaces earlier pairs
}

// measurePair sends a request to both versions at once, and discards the responses. It bypasses replicaSearch, so the
// requests count in no statistics and demote no replica.
func (g *Gateway) measurePair(ctx context.Context, m *model, request prepareFunc) (pair wire.LatencyPair, err error) {
	pair.Version = m.sample.Baseline
	candidates := m.ofVersion(m.sample.Candidate).byLoad(rand.Uint64())
	baselines := m.ofVersion(m.sample.Baseline).byLoad(rand.Uint64())
	candidate, baseline := choosePair(candidates, baselines)
	if candidate == nil {
		return pair, errNoReplica
	}
	sendToBaseline, err := request(ctx, baseline)
	if err != nil {
		return pair, err
	}
	sendToCandidate, err := request(ctx, candidate)
	if err != nil {
		return pair, err
	}

	ctx, cancel := context.WithTimeout(ctx, replicaTimeout)
	defer cancel()
	start := time.Now()
	var sending sync.WaitGroup
	var candidateTook, queued time.Duration
	sending.Go(func() {
		queued, _ = sendRepetition(ctx, sendToCandidate) // a timeout counts as slow; other failures are left to the error rate
		candidateTook = time.Since(start)
	})
	_, err = sendRepetition(ctx, sendToBaseline)
	baselineTook := time.Since(start)
	sending.Wait()
	if err != nil {
		return pair, err
	}
	pair.CandidateMS = toMilliseconds(candidateTook)
	pair.QueuedMS = toMilliseconds(queued)
	pair.BaselineMS = toMilliseconds(max(baselineTook, time.Microsecond)) // 0 would mean a failure
	return pair, nil
}

// choosePair returns a replica of each version, given both versions' replicas in order of preference. It prefers two
// replicas on the same worker, because a busy worker then delays both. The results are nil if a version has no replica.
func choosePair(candidates, baselines []*replica) (candidate, baseline *replica) {
	if len(candidates) == 0 || len(baselines) == 0 {
		return nil, nil
	}
	for _, c := range candidates {
		for _, b := range baselines {
			if c.worker() == b.worker() {
				return c, b
			}
		}
	}
	return candidates[0], baselines[0]
}

// worker returns the address of the replica's worker. A worker's replicas differ only in their paths.
func (r *replica) worker() string {
	hostPort, _, _ := strings.Cut(r.addr, "/")
	return hostPort
}

// sendRepetition returns how long the request has waited for the replica's other requests. It returns an error unless the
// replica responds with status 200.
func sendRepetition(ctx context.Context, send sendRequest) (queued time.Duration, err error) {
	var response *replicaResponse
	err = panics.Catch(ctx, func() (err error) {
		response, err = send(ctx)
		return err
	})
	if err != nil {
		return 0, err
	}
	if response.status != http.StatusOK {
		return 0, fmt.Errorf("a replica responded with status %d", response.status)
	}
	micros, _ := strconv.ParseInt(response.header.Get(scoring.HeaderQueueTime), 10, 64) // 0 if the request did not ask for it
	return time.Duration(micros) * time.Microsecond, nil
}

func toMilliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

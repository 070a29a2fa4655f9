package gateway

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// A replica's latency is the 75th percentile of a window of requests. A window is slow if its latency exceeds that of
// the version's other replicas both by slowFactor and by slowMargin. An overloaded cluster therefore has no slow replica.
const (
	latencyWindow = 16 // requests
	slowFactor    = 4
	slowMargin    = 30 * time.Millisecond
	latencyLife   = 30 * time.Second // how long the latency of a window remains valid

	slowWindows     = 2                // consecutive slow windows after which a replica gets less traffic
	slowSampleEvery = 10               // a slow replica keeps one in this many of its requests, which show when it recovers
	lastingWindows  = 4                // consecutive slow windows after which a replica is reported to the leader
	lastingTime     = 10 * time.Second // minimum time that those windows must span
)

// latency measures how fast a replica responds. Its methods are safe for concurrent use.
type latency struct {
	slow    atomic.Bool   // the replica gets less traffic
	offered atomic.Uint64 // counts the requests that preferred the replica while it was slow

	mu        sync.Mutex // guards the fields below
	window    []time.Duration
	p75       time.Duration // of the last complete window
	measured  time.Time     // when that window was complete
	slowCount int           // number of consecutive slow windows
	slowSince time.Time     // when the first of them was complete
}

// add records the latency of a request, and reports whether it has completed a window.
func (l *latency) add(took time.Duration, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.window = append(l.window, took)
	if len(l.window) < latencyWindow {
		return false
	}
	slices.Sort(l.window)
	l.p75 = l.window[latencyWindow*3/4-1]
	l.measured = now
	l.window = l.window[:0]
	return true
}

// recent returns the latency of the last window. lasting is true if the replica has been slow for long enough to move
// it. ok is false if there is no recent window.
func (l *latency) recent(now time.Time) (p75 time.Duration, lasting, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	lasting = l.slowCount >= lastingWindows && l.measured.Sub(l.slowSince) >= lastingTime
	return l.p75, lasting, now.Sub(l.measured) < latencyLife
}

// compare decides whether the last window was slow, by comparing it with the median latency of the version's other
// replicas. After slowWindows consecutive slow windows, it marks the replica as slow. Any other window clears the mark.
// compare sorts others.
func (l *latency) compare(others []time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	slices.Sort(others)
	isSlow := false
	if len(others) > 0 {
		median := others[(len(others)-1)/2]
		isSlow = l.p75 > slowFactor*median && l.p75 > median+slowMargin
	}
	switch {
	case !isSlow:
		l.slowCount = 0
	case l.slowCount == 0:
		l.slowCount = 1
		l.slowSince = l.measured
	default:
		l.slowCount++
	}
	l.slow.Store(l.slowCount >= slowWindows)
}

// recordLatency records a request to a replica of the named model that began at start. If the request completes a
// window, the replica is compared with the other replicas of its version.
func (g *Gateway) recordLatency(name string, r *replica, start time.Time) {
	now := time.Now()
	isWindowComplete := r.latency.add(now.Sub(start), now)
	if !isWindowComplete {
		return
	}
	m := g.table.Load().models[name]
	if m == nil {
		return
	}
	var others []time.Duration
	for _, other := range m.pools[r.version] {
		if p75, _, ok := other.latency.recent(now); ok && other != r {
			others = append(others, p75)
		}
	}
	r.latency.compare(others)
}

// avoidSlow changes the order in which a request tries the replicas, so that a slow replica rarely comes first. It
// swaps a slow first replica with the next replica of the same version that is neither slow nor penalized. One in
// slowSampleEvery requests keeps the slow replica first. now is in Unix nanoseconds.
func avoidSlow(ordered []*replica, now int64) {
	if len(ordered) == 0 || !ordered[0].latency.slow.Load() {
		return
	}
	slow := ordered[0]
	offered := slow.latency.offered.Add(1)
	if offered%slowSampleEvery == 0 {
		return // this request shows whether the replica has recovered
	}
	for k, r := range ordered {
		if r.version == slow.version && !r.latency.slow.Load() && !r.isPenalized(now) {
			ordered[k] = slow
			ordered[0] = r
			return
		}
	}
}

// slowVerdicts returns, by address, whether each recently measured replica has been slow for long enough to move it.
func (t *table) slowVerdicts(now time.Time) map[string]bool {
	verdicts := map[string]bool{}
	for _, m := range t.models {
		for _, pool := range m.pools {
			for _, r := range pool {
				if _, lasting, ok := r.latency.recent(now); ok {
					verdicts[r.addr] = lasting
				}
			}
		}
	}
	return verdicts
}

// SlowReplicas returns the addresses of the replicas that have been much slower than the other replicas of their version
// for a while. On the leader, all gateways that have measured a replica must agree, because a single gateway may just be
// far from the replica.
func (g *Gateway) SlowReplicas() map[string]bool {
	now := time.Now()
	slow := map[string]bool{}
	byGateway := append(g.reports.slowVerdicts(now), g.table.Load().slowVerdicts(now))
	for _, verdicts := range byGateway {
		for addr, isSlow := range verdicts {
			earlierVerdict, hasVerdict := slow[addr]
			othersAgree := earlierVerdict || !hasVerdict
			slow[addr] = isSlow && othersAgree
		}
	}
	maps.DeleteFunc(slow, func(_ string, isSlow bool) bool { return !isSlow })
	return slow
}

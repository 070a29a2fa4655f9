package shadow

import (
	"fmt"
	"slices"
	"time"

	"cohort/coordinator/wire"
)

// A version loses a pair if it exceeds the latency threshold and takes at least slowerFactor times as long as the other
// version. The baseline is faster if the candidate loses minLosses pairs, and the baseline loses none.
//
// The rule counts pairs, because a percentile of a small sample is just its slowest request. A pause of a shared worker
// delays both requests of a pair, so neither version loses. Random delays make both versions lose some pairs.
const (
	slowerFactor = 2
	minLosses    = 3
)

// PairWindow is how long a pair counts. It equals the window of a version's p99 latency.
const PairWindow = 10 * time.Second

// Pairs holds one gateway's recent latency pairs. The zero value is empty. It is not safe for concurrent use.
type Pairs struct {
	timed []timedPair // oldest first
}

type timedPair struct {
	wire.LatencyPair
	ended time.Time
}

// Add records a pair that has just ended, and drops the pairs that ended more than PairWindow earlier. It keeps at
// least minLosses pairs, because a version that takes many seconds completes fewer in a window.
func (p *Pairs) Add(now time.Time, pair wire.LatencyPair) {
	p.timed = append(p.timed, timedPair{LatencyPair: pair, ended: now})
	for len(p.timed) > minLosses && now.Sub(p.timed[0].ended) > PairWindow {
		p.timed = slices.Delete(p.timed, 0, 1)
	}
}

// List returns the pairs, oldest first.
func (p *Pairs) List() (pairs []wire.LatencyPair) {
	for _, timed := range p.timed {
		pairs = append(pairs, timed.LatencyPair)
	}
	return pairs
}

// CompareLatency summarizes the pairs in which the given baseline version responded. It returns nil if there are none.
// thresholdMS is the deployment's latency threshold.
func CompareLatency(pairs []wire.LatencyPair, baseline int, thresholdMS float64) *wire.LatencyComparison {
	loses := func(own, other float64) bool { return own > thresholdMS && own >= slowerFactor*other }
	c := &wire.LatencyComparison{Version: baseline}
	candidateLosses := 0
	baselineLosses := 0
	for _, pair := range pairs {
		if pair.Version != baseline || pair.BaselineMS == 0 {
			continue
		}
		c.Requests++
		c.CandidateMS += pair.CandidateMS
		c.BaselineMS += pair.BaselineMS
		if loses(pair.CandidateMS, pair.BaselineMS) {
			candidateLosses++
		}
		if loses(pair.BaselineMS, pair.CandidateMS) {
			baselineLosses++
		}
	}
	if c.Requests == 0 {
		return nil
	}
	c.CandidateMS /= float64(c.Requests)
	c.BaselineMS /= float64(c.Requests)
	c.BaselineFaster = candidateLosses >= minLosses && baselineLosses == 0
	return c
}

// DescribeLatency states both versions' latencies in a comparison, from the candidate's point of view.
func DescribeLatency(c *wire.LatencyComparison) string {
	return fmt.Sprintf("on the same %d requests, it took %.1f ms on average against %.1f ms for version %d",
		c.Requests, c.CandidateMS, c.BaselineMS, c.Version)
}

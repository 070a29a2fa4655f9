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
//
// The candidate's wait in its replica's queue does not count towards the factor. After a blue-green switch, the baseline
// has no queue, but it would have one with the same traffic.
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
	c := &wire.LatencyComparison{Version: baseline}
	candidateLosses := 0
	baselineLosses := 0
	for _, pair := range pairs {
		if pair.Version != baseline || pair.BaselineMS == 0 {
			continue
		}
		c.Requests++
		c.CandidateMS += pair.CandidateMS
		c.QueuedMS += pair.QueuedMS
		c.BaselineMS += pair.BaselineMS
		if pair.CandidateMS > thresholdMS && pair.CandidateMS-pair.QueuedMS >= slowerFactor*pair.BaselineMS {
			candidateLosses++
		}
		if pair.BaselineMS > thresholdMS && pair.BaselineMS >= slowerFactor*pair.CandidateMS {
			baselineLosses++
		}
	}
	if c.Requests == 0 {
		return nil
	}
	c.CandidateMS /= float64(c.Requests)
	c.QueuedMS /= float64(c.Requests)
	c.BaselineMS /= float64(c.Requests)
	c.BaselineFaster = candidateLosses >= minLosses && baselineLosses == 0
	return c
}

// DescribeLatency states both versions' latencies in a comparison, from the candidate's point of view.
func DescribeLatency(c *wire.LatencyComparison) string {
	queued := ""
	if c.QueuedMS >= 1 {
		queued = fmt.Sprintf(" (%.1f ms of it in a queue)", c.QueuedMS)
	}
	return fmt.Sprintf("on the same %d requests, it took %.1f ms on average%s against %.1f ms for version %d",
		c.Requests, c.CandidateMS, queued, c.BaselineMS, c.Version)
}

// costlierFactor is the relative work from which a slow candidate is blamed, whatever the pairs show.
const costlierFactor = 1.5

// ExplainSlowness says why a candidate that exceeds the latency threshold is at fault, or returns "" if the baseline may be as slow.
func ExplainSlowness(s wire.LiveStats, baseline int) string {
	if s.RelativeWork >= costlierFactor {
		return fmt.Sprintf("it needs %.1f times the work per answer of version %d", s.RelativeWork, baseline)
	}
	if c := s.LatencyComparison; c != nil && c.Version == baseline && c.BaselineFaster {
		return DescribeLatency(c)
	}
	return ""
}

package train

import (
	"slices"
	"time"

	"cohort/coordinator/wire"
)

// A pace is measured over at least paceSteps steps and at least paceTime. The steps include two rebalancings, so that a
// slow member has had its share reduced for most of them.
const (
	paceSteps = 3 * balanceEvery
	paceTime  = time.Second
)

// paceMeter times the steps of a round, so that the leader can tell whether the stage gains from its members.
type paceMeter struct {
	round           uint64
	since, previous time.Time // when the first and the latest step of this measurement began
	steps, computes []time.Duration
	latest          *wire.Pace // nil until the first measurement is complete
}

// record adds a step whose computation began at begin and lasted for compute. A step's duration is the time since the
// previous step began, so the first call only starts the clock. Once it has enough steps, record stores their medians
// in m.latest and starts a new measurement. shares is balancer.shares.
func (m *paceMeter) record(begin time.Time, compute time.Duration, shares []int) {
	if m.since.IsZero() {
		m.since = begin
		m.previous = begin
		return
	}
	m.steps = append(m.steps, begin.Sub(m.previous))
	m.computes = append(m.computes, compute)
	m.previous = begin
	if len(m.steps) < paceSteps || begin.Sub(m.since) < paceTime {
		return
	}

	m.latest = &wire.Pace{
		Round:     m.round,
		StepNS:    medianDuration(m.steps).Nanoseconds(),
		ComputeNS: medianDuration(m.computes).Nanoseconds(),
		Shares:    shares,
	}
	m.since = begin
	m.steps = m.steps[:0]
	m.computes = m.computes[:0]
}

// medianDuration returns the median of at least one duration.
func medianDuration(durations []time.Duration) time.Duration {
	sorted := slices.Sorted(slices.Values(durations))
	return sorted[len(sorted)/2]
}

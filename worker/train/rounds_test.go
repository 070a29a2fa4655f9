package train

import (
	"testing"
	"time"

	"cohort/coordinator/wire"
)

// In one step, all members wait six seconds for a paused member. That outlier must not increase how long the next round
// waits for a missing member.
func TestRoundStats_MedianStepIgnoresOutlier(t *testing.T) {
	f, now := &roundStats{}, time.Unix(1, 0)
	f.begin(1, 0)
	for _, ms := range []time.Duration{0, 100, 100, 6000, 100, 120} {
		now = now.Add(ms * time.Millisecond)
		f.stepDone(now)
	}
	if got := f.medianStep(); got != 100*time.Millisecond {
		t.Errorf("a step takes %v", got)
	}
	if f.begin(2, 0); f.medianStep() != 0 {
		t.Errorf("a new round knows nothing yet, it says %v", f.medianStep())
	}
}

// A round can break outside the reduction of a step, and the next round can break before its first step.
func TestRoundStats_CountsOneRecoveryAfterAnyBreak(t *testing.T) {
	start := time.Unix(1, 0)
	m := &monitor{}
	m.rounds.begin(1, statePosition(0, 0))
	m.rounds.stepDone(start)
	m.recordBreak()
	m.rounds.begin(2, statePosition(0, 1))
	m.rounds.begin(3, statePosition(0, 1))
	m.rounds.stepDone(start.Add(900 * time.Millisecond))
	m.rounds.begin(4, statePosition(0, 2)) // a graceful change
	m.rounds.stepDone(start.Add(5 * time.Second))

	want := wire.Membership{Round: 4, Recoveries: 1, LastMS: 900, WorstMS: 900}
	if got := m.membership(); got != want {
		t.Errorf("membership = %+v, want %+v", got, want)
	}
}

package train

import (
	"testing"
	"time"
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

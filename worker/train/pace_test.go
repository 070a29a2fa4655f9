package train

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

func TestPaceMeter_ReportsMediansAfterEnoughSteps(t *testing.T) {
	t.Parallel()
	for step, needed := range map[time.Duration]int{time.Second: paceSteps, 4 * time.Millisecond: 225} {
		m, now := paceMeter{round: 7}, time.Unix(1, 0)
		steps := -1 // the first call only starts the clock
		for ; m.latest == nil; steps++ {
			m.record(now, step/4, []int{500, 500})
			if now = now.Add(step); steps == 5 {
				now = now.Add(100 * time.Millisecond) // a validation
			}
		}
		want := &wire.Pace{Round: 7, StepNS: step.Nanoseconds(), ComputeNS: step.Nanoseconds() / 4, Shares: []int{500, 500}}
		if d := cmp.Diff(want, m.latest); d != "" || steps != needed {
			t.Errorf("steps of %v: got a pace after %d steps, want %d; %s", step, steps, needed, d)
		}
	}
}

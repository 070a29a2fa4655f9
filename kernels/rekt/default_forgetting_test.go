package rekt

import (
	"math"
	"testing"

	"cohort/kernels"
)

const dayMillis = 86400e3

// leadAfter returns how far a student's logit is above a new student's after a pause. d may be nil.
func leadAfter(t *testing.T, d *kernels.DefaultForgetting, pause int64) float64 {
	t.Helper()
	p := timedWeights()
	v := viewOf(p.Shape, p.Data)
	for u := range v.w { // practice raises the logit
		v.w[u] = 0.1
		v.ts[p.Shape.Hidden+u] = 1
	}
	if d != nil {
		d.ClearUnsupported(p)
	}
	lane := laneOf(t, p)
	if d != nil {
		lane.SetDefaultForgetting(*d)
	}
	m := &Memory{}
	lane.Add(m, Answer{Item: 1, Answered: 1, Right: true})
	q := Answer{Item: 1, Asked: 1 + pause, Planned: true}
	return float64(lane.Ask(m, q) - lane.Ask(&Memory{}, q))
}

func TestDefaultForgetting_FollowsTheHalfLife(t *testing.T) {
	t.Parallel()
	d := &kernels.DefaultForgetting{Student: -1, Skill: 20e3, Item: -1, HalfLife: 60 * dayMillis}
	for days, want := range map[int64]float64{1: 0.996, 10: 0.857, 60: 0.5} {
		if got := leadAfter(t, d, days*dayMillis) / leadAfter(t, d, 0); !(math.Abs(got-want) < 1e-3) {
			t.Errorf("after %d days: got %.3f of the lead, want %v", days, got, want)
		}
	}
}

func TestDefaultForgetting_KeepsSupportedPauses(t *testing.T) {
	t.Parallel()
	d := &kernels.DefaultForgetting{Student: 4 * dayMillis, Skill: 4 * dayMillis, Item: 4 * dayMillis, HalfLife: 60 * dayMillis}
	supported := leadAfter(t, nil, 9*dayMillis)
	if got := leadAfter(t, d, 9*dayMillis); got != supported {
		t.Errorf("in the last supported bucket: got %v, want %v", got, supported)
	}
	untrained := leadAfter(t, nil, 10*dayMillis)
	if got := leadAfter(t, d, 10*dayMillis); got <= untrained || got >= supported {
		t.Errorf("in the next bucket: got %v, want between %v and %v", got, untrained, supported)
	}
}

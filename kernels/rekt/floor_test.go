package rekt

import (
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// For any weights, history and student correction, a later date never raises the logit. The logit also never falls below the smaller of its
// value after ten minutes and a new student's logit. The comparisons are exact.
func TestLane_ForgettingStopsAtLevelOfNewStudent(t *testing.T) {
	const minute, day = int64(60_000), int64(86_400_000)
	s, faded := floored(NewShape(5, 6, 32)), 0
	histories := withClocks(drawn(s, 200, 12))
	rapid.Check(t, func(t *rapid.T) {
		p := begun(s, rapid.Uint32().Draw(t, "seed"))
		scale := float32(math.Pow(10, rapid.Float64Range(-3, 3).Draw(t, "magnitude of forgetting")))
		for _, roots := range viewOf(s, p.Data).forget {
			for k := range roots {
				roots[k] *= scale
			}
		}
		predictor, err := NewPredictor(p, "")
		if err != nil {
			t.Fatal(err)
		}
		lane, m, q := NewLane(predictor), &Memory{}, rapid.SampledFrom(histories).Draw(t, "history")
		for step := range q.In {
			lane.Add(m, answerAt(s, &q, step))
		}
		right := rapid.Bool().Draw(t, "sign of the correction")
		for range rapid.IntRange(0, 20).Draw(t, "observed errors") {
			m.Observe(0.5, right)
		}
		now := slices.Max(q.Answered)
		for k := range int64(6 * 8) {
			ask := Answer{Skill: k%6 - 1, Item: k/6 - 1, Asked: now + 10*minute, Planned: true}
			previous := lane.Ask(m, ask)
			least := min(previous, lane.Ask(&Memory{}, ask))
			for _, pause := range []int64{2 * 60 * minute, day, 3 * day, 7 * day, 14 * day, 30 * day, 400 * day} {
				ask.Asked = now + pause
				z := lane.Ask(m, ask)
				if z > previous || z < least {
					t.Fatalf("%+v: logit %g after %d ms, want from %g to %g", ask, z, pause, least, previous)
				}
				if ask.Item == 0 && ask.Skill >= 0 {
					all := make([]float32, s.Skills)
					lane.AskAllAt(m, ask, all)
					if all[ask.Skill] != z {
						t.Fatalf("%+v: got the logit %g among all skills, want %g", ask, all[ask.Skill], z)
					}
				}
				if z < previous {
					faded++
				}
				previous = z
			}
		}
	})
	if faded == 0 {
		t.Error("no pause lowered any logit")
	}
}

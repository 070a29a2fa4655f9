package gateway

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
)

// The prediction for an answer does not depend on later log entries, including late answers and corrections.
func TestPredictedBefore_IgnoresLaterLogEntries(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deploy(deployed(trafficRoutes(50, 50), []*fake{newFake(t)}, []*fake{newFake(t)}))
	seed := seedtest.Seed(t)
	draw := rand.New(rand.NewPCG(seed, 1))
	predict := func(through int) []attempts.Prediction {
		t.Helper()
		history, err := o.Attempts.HistoryThrough(t.Context(), o.scopeOf(t.Context(), "m", 1+through%2), "ann", uint64(through))
		if err != nil {
			t.Fatal(err)
		}
		var seqs []uint64
		for seq := max(1, through-5); seq <= through; seq++ {
			seqs = append(seqs, uint64(seq))
		}
		p, err := o.PredictedBefore(t.Context(), "m", 1+through%2, history, seqs)
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	sent, atOnce := map[string]wire.Attempt{}, [][]attempts.Prediction{}
	for k := range 60 {
		a := wire.Attempt{ID: fmt.Sprint(k), Student: "ann", Skill: fmt.Sprint("s", 1+draw.IntN(2)), Correct: draw.IntN(2) == 0, Time: morning + int64(k)*1000}
		if earlier, ok := sent[fmt.Sprint(draw.IntN(k+1))]; ok && draw.IntN(6) == 0 {
			a = earlier
			a.Correct = !a.Correct
		} else if draw.IntN(6) == 0 {
			a.Time -= int64(draw.IntN(10_000)) // a late answer
		}
		sent[a.ID] = a
		if _, err := o.Attempts.Correct(t.Context(), nil, "ann", a); err != nil {
			t.Fatal(err)
		}
		if draw.IntN(10) == 0 {
			if err := o.Attempts.Seal(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		atOnce = append(atOnce, predict(k+1))
	}
	for k, want := range atOnce {
		if got := predict(k + 1); !slices.Equal(want, got) {
			t.Errorf("up to %d: %v, and %v later", k+1, want, got)
		}
	}
}

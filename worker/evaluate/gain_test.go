package evaluate

import (
	"math"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/worker/team/teamtest"
	"cohort/worker/train"
	"cohort/worker/train/traintest"
)

func TestEvaluate_HasTheSameAnalyticIntervalAloneAndInATeam(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, nil)
	s := traintest.Settings()
	s.Train.Epochs = 1
	s.Split.Test = 0.6
	env := r.env(0)
	env.Shards = r.store(eventsOf(traintest.NewStudents(220), true, true))
	trained, err := train.Train(t.Context(), env, r.assignment(0, s))
	if err != nil {
		t.Fatal(err)
	}
	a := r.assignment(0, wire.EvaluateSettings{TestSettings: wire.TestSettings{Window: s.Window, Split: s.Split, Model: s.Model, Train: s.Train}})
	traintest.SetKind(&a, stagekind.Evaluate)
	a.Stage.Inputs["weights"] = trained.Outputs["weights"]
	isSymmetric := func(e *wire.Evaluation) bool { return math.Abs(e.GainLow+e.GainHigh-2*e.Gain) < 1e-12 }

	want, err := Evaluate(t.Context(), env, a)
	if err != nil {
		t.Fatal(err)
	}
	if e := want.Evaluation; !isSymmetric(e) || e.GainLow >= e.Gain {
		t.Errorf("got the gain %v in [%v, %v], want it in the middle", e.Gain, e.GainLow, e.GainHigh)
	}
	members := teamtest.StartTeam(t, 3, env, a, Evaluate)
	for rank := range 3 {
		got, err := members.Wait(rank)
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("member %d: error %v (-alone +together):\n%s", rank, err, diff)
		}
	}
}

package evaluate

import (
	"testing"

	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/worker/train/traintest"
)

func TestEvaluate_TestsDKTWithItsServedWeights(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(80))
	p, plain, err := checkpoint.LoadWeights(t.Context(), r.blobs, r.trial(1))
	if err != nil {
		t.Fatal(err)
	}
	store := func(p *kernels.Params, m checkpoint.Model) string {
		file, err := checkpoint.WeightsOf(p, m)
		if err != nil {
			t.Fatal(err)
		}
		hash, _, err := r.blobs.Put(t.Context(), file)
		if err != nil {
			t.Fatal(err)
		}
		return hash
	}
	m := plain
	m.InputAnswers = []int64{0, 1, 2, 3, 4, 0, 4, 3, 2, 1}
	m.OutputAnswers = []int64{0, 5, 5, 5, 5}
	withRule := store(p, m)
	want := r.test(store(m.ServedWeights(p), plain)).LogLoss

	e, _, _ := r.evaluate(map[string]string{"weights": withRule, "production": withRule})
	if got := e.Of.LogLoss; got != want {
		t.Errorf("the candidate's log loss is %v, want %v", got, want)
	}
	if got := e.Against.LogLoss; got != want {
		t.Errorf("production's log loss is %v, want %v", got, want)
	}
}

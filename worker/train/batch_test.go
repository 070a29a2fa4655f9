package train

import (
	"errors"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/worker/train/traintest"
)

func TestBatchAndRate_FollowsTheTrainingAnswers(t *testing.T) {
	t.Parallel()
	const auto = jobfile.BatchScalingAuto
	for _, c := range []struct {
		train         jobfile.TrainSpec
		answers       int64
		window, batch int
		rate          float64
	}{
		{jobfile.TrainSpec{BatchScaling: auto}, 99_999, 200, 16, 0.02},
		{jobfile.TrainSpec{BatchScaling: auto}, 999_999, 200, 32, 0.01},
		{jobfile.TrainSpec{BatchScaling: auto}, 1_000_000, 200, 64, 0.014},
		{jobfile.TrainSpec{BatchScaling: auto}, 2_500_000, 50, 128, 0.02},
		{jobfile.TrainSpec{BatchScaling: auto}, 6_000_000, 200, 320, 0.032},
		{jobfile.TrainSpec{BatchScaling: auto}, 1 << 40, 500, 128, 0.02},
		{jobfile.TrainSpec{BatchScaling: auto, Accumulate: 5}, 6_000_000, 200, 64, 0.014},
		{jobfile.TrainSpec{BatchScaling: auto, LR: 0.005}, 6_000_000, 200, 320, 0.005},
		{jobfile.TrainSpec{BatchScaling: auto, Batch: 100}, 6_000_000, 200, 100, 0.01},
		{jobfile.TrainSpec{BatchScaling: jobfile.BatchScalingFixed}, 6_000_000, 200, 32, 0.01},
		{jobfile.TrainSpec{}, 6_000_000, 200, 32, 0.01}, // a job from before the rule
	} {
		if batch, rate := BatchAndRate(c.train, c.answers, c.window); batch != c.batch || rate != c.rate {
			t.Errorf("%+v: got batch %d and rate %v", c, batch, rate)
		}
	}
}

func TestBatchAndRate_NeverGrowsBeyondTheFixedPointLimit(t *testing.T) {
	t.Parallel()
	limit := jobfile.ModelSpec{Kind: jobfile.ReKT}.MaxAnswers()
	for window := 2; window <= 4096; window++ {
		for accumulate := 1; accumulate <= 12; accumulate++ {
			batch, _ := BatchAndRate(jobfile.TrainSpec{BatchScaling: jobfile.BatchScalingAuto, Accumulate: accumulate}, 1<<40, window)
			if n := batch * accumulate * (window - 1); batch > baseBatch && n > limit {
				t.Fatalf("window %d, accumulate %d: a step has up to %d answers, want at most %d", window, accumulate, n, limit)
			}
		}
	}
}

func TestWithChosenBatch_ReproducesTheWeights(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(40))
	r.students.WithItems(t, r.blobs)
	s := traintest.ReKT()
	s.Train.Kernels, s.Train.Schedule, s.Train.Batch, s.Train.LR, s.Train.BatchScaling = "auto", jobfile.Falling, 0, 0, jobfile.BatchScalingAuto
	first, errs := r.run(t.Context(), s)
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	var err error
	s.Train, err = WithChosenBatch(t.Context(), Env{Blobs: r.blobs}, first[0].Outputs, s.Train)
	if err != nil || s.Train.Batch != 16 || s.Train.LR != 0.02 {
		t.Fatalf("got batch %d, rate %v and error %v, want 16 and 0.02", s.Train.Batch, s.Train.LR, err)
	}
	r = newRound(t, 2, traintest.NewStudents(40))
	r.students.WithItems(t, r.blobs)
	again, errs := r.run(t.Context(), s)
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	if got, want := decode(t, again[0]).Weights, decode(t, first[0]).Weights; got != want {
		t.Errorf("the recorded values give the weights %s, want %s", got, want)
	}
}

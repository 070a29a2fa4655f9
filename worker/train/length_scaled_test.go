package train

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt"
)

// lengthConfig returns the configuration of a run that chooses its length. The training set has 100 answers per sequence.
func lengthConfig(train jobfile.TrainSpec, window, sequences int) dkt.Config {
	train.Schedule = jobfile.Falling
	train.Epochs = 6
	size := Size{Answers: 100 * int64(sequences), Sequences: sequences}
	c := dkt.Config{Accumulate: max(train.Accumulate, 1)}
	applySchedule(&c, wire.TrainSettings{Train: train, Window: window}, size)
	applyLength(&c, train, size, size.Answers/7)
	return c
}

func TestApplyLength_ScaledMeasuresTheFirstCycleInSteps(t *testing.T) {
	t.Parallel()
	type length struct{ FirstCycle, MaxEpochs int }
	for _, tc := range []struct {
		sequences, accumulate int
		want                  length
	}{
		{sequences: 233_000, want: length{5, 26}},
		{sequences: 320_000, want: length{4, 18}},
		{sequences: 430_000, want: length{3, 17}},
		{sequences: 700_000, want: length{2, 17}},
		{sequences: 700_000, accumulate: 8, want: length{2, 17}},
		{sequences: 1_280_000, want: length{1, 16}},
		{sequences: 20_000_000, want: length{1, 16}},
	} {
		train := jobfile.TrainSpec{Length: jobfile.LengthScaled, BatchScaling: jobfile.BatchScalingLarge, Accumulate: tc.accumulate}
		c := lengthConfig(train, 200, tc.sequences)
		if got := (length{c.Rate.Falls, c.Epochs}); got != tc.want {
			t.Errorf("%d sequences: got %+v, want %+v", tc.sequences, got, tc.want)
		}
		if c.MinTransfer != 0 {
			t.Errorf("%d sequences: MinTransfer = %v, want 0, so that the second cycle always runs", tc.sequences, c.MinTransfer)
		}

		// A model's manifest sets the batch size and the learning rate that training chose.
		train.Batch = c.Batch
		train.LR = c.Rate.Base
		if diff := cmp.Diff(c, lengthConfig(train, 200, tc.sequences)); diff != "" {
			t.Errorf("%d sequences (-job +manifest):\n%s", tc.sequences, diff)
		}
	}
}

func TestApplyLength_ScaledEqualsAdaptiveBelowTheMaximumBatch(t *testing.T) {
	t.Parallel()
	const large = jobfile.BatchScalingLarge
	for name, tc := range map[string]struct {
		train             jobfile.TrainSpec
		window, sequences int
	}{
		"a small log":         {train: jobfile.TrainSpec{BatchScaling: large}, window: 200, sequences: 9_000},
		"few steps per epoch": {train: jobfile.TrainSpec{BatchScaling: large}, window: 200, sequences: 232_000},
		"a long window":       {train: jobfile.TrainSpec{BatchScaling: large}, window: 500, sequences: 700_000},
		"a smaller batch":     {train: jobfile.TrainSpec{BatchScaling: large, Batch: 64}, window: 200, sequences: 700_000},
		"a larger batch":      {train: jobfile.TrainSpec{BatchScaling: large, Batch: 2048}, window: 100, sequences: 700_000},
		"batch_scaling auto":  {train: jobfile.TrainSpec{BatchScaling: jobfile.BatchScalingAuto}, window: 200, sequences: 700_000},
	} {
		tc.train.Length = jobfile.LengthAdaptive
		want := lengthConfig(tc.train, tc.window, tc.sequences)
		tc.train.Length = jobfile.LengthScaled
		got := lengthConfig(tc.train, tc.window, tc.sequences)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-adaptive +scaled):\n%s", name, diff)
		}
	}
}

func TestApplyLength_EarlierValuesNeverShortenTheCycles(t *testing.T) {
	t.Parallel()
	for _, length := range []string{jobfile.LengthAuto, jobfile.LengthAdaptive} {
		c := lengthConfig(jobfile.TrainSpec{Length: length, BatchScaling: jobfile.BatchScalingLarge}, 200, 700_000)
		if c.Rate.Falls != 6 {
			t.Errorf("%s: the first cycle has %d epochs, want 6", length, c.Rate.Falls)
		}
	}
}

func TestOpen_FoldsAdoptTheCyclesOfTheFinalTraining(t *testing.T) {
	t.Parallel()
	r, s := autoLengthRound(t, 1, false)
	s.Train.Length = jobfile.LengthScaled
	final, err := Open(t.Context(), r.env(0), r.assignment(0, s))
	if err != nil {
		t.Fatal(err)
	}
	defer final.Close()
	final.config.Rate.Falls = 2 // as on a large log
	a := r.assignment(0, s)
	a.Stage.Inputs[lengthFile], err = final.putLength(t.Context(), &dkt.State{})
	if err != nil {
		t.Fatal(err)
	}

	fold, err := Open(t.Context(), r.env(0), a)
	if err != nil {
		t.Fatal(err)
	}
	defer fold.Close()
	if got := fold.config.Rate.Falls; got != 2 {
		t.Errorf("the fold's first cycle has %d epochs, want 2", got)
	}
	if got := fold.config.Epochs; got != 2 {
		t.Errorf("the fold has %d epochs, want 2", got)
	}
}

func TestPutLength_KeepsTheFileOfEarlierValues(t *testing.T) {
	t.Parallel()
	r, s := autoLengthRound(t, 1, false)
	s.Train.Length = jobfile.LengthAdaptive
	j, err := Open(t.Context(), r.env(0), r.assignment(0, s))
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	got, err := j.putLength(t.Context(), &dkt.State{})
	if err != nil {
		t.Fatal(err)
	}
	const want = `{"epochs":6}`
	if got != lake.Hash([]byte(want)) {
		t.Errorf("got the file %s, want a file with the content %s", got, want)
	}
}

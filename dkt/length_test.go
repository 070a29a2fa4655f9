package dkt_test

import (
	"math"
	"testing"

	"cohort/dkt"
	"cohort/dkt/metric"
)

func TestRate_RestartsInDoublingCycles(t *testing.T) {
	t.Parallel()
	plain, r := dkt.Rate{Base: 0.01, Falls: 6}, dkt.Rate{Base: 0.01, Falls: 6, Restarts: true}
	for step := range 6 * 7 {
		if got, want := r.AtStep(step/7, step%7, 7), plain.AtStep(step/7, step%7, 7); got != want {
			t.Errorf("step %d of the first cycle: rate %v, want %v as without restarts", step, got, want)
		}
	}
	for first, length := range map[int]int{6: 3, 9: 6, 15: 12, 27: 24} {
		if got := r.At(first); got != r.Base {
			t.Errorf("epoch %d: rate %v, want a restart at %v", first, got, r.Base)
		}
		if got, want := r.AtStep(first+length-1, 6, 7), r.Base*(1/float64(7*length)); got != want {
			t.Errorf("last step of the cycle from epoch %d: rate %v, want %v", first, got, want)
		}
	}
}

func TestConfig_EndsAfterTheFirstCycleWithoutGain(t *testing.T) {
	t.Parallel()
	c := dkt.Config{Epochs: 51, Rate: dkt.Rate{Base: 0.01, Falls: 6, Restarts: true}, MinGain: 0.003}
	for name, test := range map[string]struct {
		loss           func(epoch int) float64 // epoch is counted from 1
		epochs, useful int
	}{
		"overfits":             {func(e int) float64 { return 0.5 + 0.01*float64(e) }, 9, 6},
		"gains too little":     {func(e int) float64 { return 0.5 - 0.0009*float64(e) }, 9, 6},
		"gains until epoch 12": {func(e int) float64 { return 0.9 - 0.01*float64(min(e, 12)) }, 27, 15},
		"always gains":         {func(e int) float64 { return 0.9 - 0.01*float64(e) }, 51, 51},
		"gains in mid-cycle":   {func(e int) float64 { return 0.5 - map[int]float64{8: 0.01}[e] }, 15, 9},
		"only recovers":        {func(e int) float64 { return 0.5 + map[int]float64{6: 0.01}[e] }, 9, 6},
	} {
		st, planned := &dkt.State{}, 0
		for !st.Done {
			planned = c.PlannedEpochs(st.Epoch)
			st.Epoch++
			st.History = append(st.History, dkt.EpochReport{Valid: metric.Binary{LogLoss: test.loss(st.Epoch)}})
			st.Extend(c)
		}
		if useful := c.UsefulEpochs(st.History); st.Epoch != test.epochs || planned != test.epochs || useful != test.useful {
			t.Errorf("%s: ran %d epochs of %d planned, %d useful; want %d, %d useful", name, st.Epoch, planned, useful, test.epochs, test.useful)
		}
	}
}

func TestRate_WarmsUpInEachCycle(t *testing.T) {
	t.Parallel()
	plain := dkt.Rate{Base: 0.5, Falls: 6, Restarts: true}
	r := plain
	r.Warmup = 4
	for _, epoch := range []int{0, 6} {
		for step, factor := range []float64{0.25, 0.5, 0.75, 1, 1} {
			if got, want := r.AtStep(epoch, step, 7), factor*plain.AtStep(epoch, step, 7); math.Abs(got-want) > 1e-15 {
				t.Errorf("epoch %d, step %d: rate %v, want %v", epoch, step, got, want)
			}
		}
		if got := r.At(epoch); got != r.Base {
			t.Errorf("epoch %d is reported with the rate %v, want %v", epoch, got, r.Base)
		}
	}
}

func TestConfig_SkipsTheSecondCycleAfterOverfittingAndKeepsSmallGains(t *testing.T) {
	t.Parallel()
	rate := dkt.Rate{Base: 0.01, Falls: 6, Restarts: true}
	c := dkt.Config{Epochs: 27, Rate: rate, MinGain: 0.003, KeepGain: 0.001, MinTransfer: 1.0 / 3}
	for name, test := range map[string]struct {
		trainGain, validGain float64 // per epoch
		epochs, useful       int
	}{
		"overfits":                {0.01, 0.003, 6, 6},
		"gains enough to go on":   {0.01, 0.004, 27, 27},
		"gains enough to be kept": {0.001, 0.0005, 9, 9},
		"gains too little":        {0.0005, 0.0003, 9, 6},
	} {
		st := &dkt.State{}
		planned := 0
		for !st.Done {
			planned = c.PlannedEpochs(st.Epoch)
			st.Epoch++
			valid := metric.Binary{LogLoss: 0.6 - test.validGain*float64(st.Epoch)}
			st.History = append(st.History, dkt.EpochReport{Loss: 0.6 - test.trainGain*float64(st.Epoch), Valid: valid})
			st.Extend(c)
		}
		if useful := c.UsefulEpochs(st.History); st.Epoch != test.epochs || planned != test.epochs || useful != test.useful {
			t.Errorf("%s: ran %d epochs of %d planned, %d useful; want %d, %d useful", name, st.Epoch, planned, useful, test.epochs, test.useful)
		}
	}
}

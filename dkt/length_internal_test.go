package dkt

import (
	"testing"

	"cohort/dkt/metric"
	"cohort/kernels"
)

func TestState_RejectsARestartedEpochThatOnlyGainsAUC(t *testing.T) {
	t.Parallel()
	c := Config{Shape: kernels.Shape{Skills: 1, Embed: 8, Hidden: 8, Layers: 1}, Rate: Rate{Falls: 2, Restarts: true}, MinGain: 0.003}
	st := NewState(c)
	for k, e := range []struct {
		loss float64
		best bool
	}{
		{0.500, true},
		{0.510, true},  // in the first cycle, only the AUC counts
		{0.499, false}, // improves on the first cycle by less than MinGain
		{0.490, true},
		{0.491, false}, // higher loss than the best epoch
	} {
		valid := metric.Binary{AUC: 0.7 + 0.01*float64(k), LogLoss: e.loss}
		if got := st.recordValidation(valid, c); got != e.best {
			t.Errorf("epoch %d with loss %v: best = %t, want %t", k+1, e.loss, got, e.best)
		}
		st.History = append(st.History, EpochReport{Valid: valid})
	}
}

func TestMayReplaceBest_NeedsOnlyKeepGain(t *testing.T) {
	t.Parallel()
	c := Config{Rate: Rate{Falls: 1, Restarts: true}, MinGain: 0.003, KeepGain: 0.001}
	first := metric.Binary{LogLoss: 0.5}
	st := &State{History: []EpochReport{{Valid: first}}, BestValid: first}
	for loss, want := range map[float64]bool{0.4995: false, 0.498: true} {
		if got := c.mayReplaceBest(st, loss); got != want {
			t.Errorf("loss %v: got %t, want %t", loss, got, want)
		}
	}
}

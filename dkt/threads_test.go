package dkt_test

import (
	"slices"
	"testing"

	"cohort/dkt"
	"cohort/kernels/cpu"
)

func TestTrainNetwork_AsksForOneThreadPerStepOnGPU(t *testing.T) {
	c := config()
	c.Epochs = 1
	var demands []int
	member := dkt.Member{Size: 1, OnGPU: true, Threads: func(demand int) int {
		demands = append(demands, demand)
		return 1
	}}
	w := &watcher{}
	network := dkt.NetworkOf(engine(t, c, cpu.Options{}), c.Shape)
	if err := dkt.TrainNetwork(t.Context(), c, data(t), network, member, dkt.Alone{}, dkt.NewState(c), w); err != nil {
		t.Fatal(err)
	}
	if got := slices.Max(demands[:len(w.steps)]); got != 1 {
		t.Errorf("a step asked for %d threads, want 1", got)
	}
	if got := slices.Max(demands[len(w.steps):]); got < 2 {
		t.Errorf("the validation asked for %d threads, want several", got)
	}
}

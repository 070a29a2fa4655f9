package dkt_test

import (
	"errors"
	"sync"
	"testing"

	"cohort/dkt"
	"cohort/kernels/cpu"
)

// When one member asks for the round to end, all members stop after the same step. Further rounds with different
// numbers of members reach the same weights.
func TestTrain_AllMembersEndRoundAtSameStep(t *testing.T) {
	c, d := config(), data(t)
	states := []*dkt.State{dkt.NewState(c), dkt.NewState(c), dkt.NewState(c)}
	for round := 0; !states[0].Done; round++ {
		size := 1 + round%3
		reduce := &meeting{size: size}
		faults := make([]error, size)
		var wait sync.WaitGroup
		for rank := 1; rank < size; rank++ {
			states[rank] = states[0].Clone()
		}
		for rank := range size {
			b, asked := engine(t, c, cpu.Options{}), 0
			turn := func() bool {
				asked++
				return rank == size-1 && asked == 3
			}
			wait.Go(func() {
				faults[rank] = dkt.TrainNetwork(t.Context(), c, d, dkt.NetworkOf(b, c.Shape), dkt.Member{Rank: rank, Size: size, Turn: turn}, reduce, states[rank], &watcher{})
			})
		}
		wait.Wait()
		for rank, err := range faults {
			if states[rank].Done != (err == nil) || err != nil && !errors.Is(err, dkt.ErrTurn) {
				t.Fatalf("round %d, member %d: %v", round, rank, err)
			}
			if states[rank].Epoch != states[0].Epoch || states[rank].Step != states[0].Step {
				t.Fatalf("round %d: member %d ended after step %d, member 0 after %d", round, rank, states[rank].Step, states[0].Step)
			}
		}
	}
	if states[0].BestHash != golden {
		t.Errorf("the hash is %s, want %s", states[0].BestHash, golden)
	}
}

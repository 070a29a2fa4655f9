package train

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dkt/metric"
	"cohort/worker/train/traintest"
)

// Expected hashes of the weights, and of the weights file, when traintest.ReKT trains on 80 students.
const (
	rektWeights = "4d83b5ed65dd6e8074beeb33a12064d7094b401897bab740b9df365d1027a4d9"
	rektFile    = "c634af3baa469ca66fc6391a7228c5a5782595f4f573d641c219803a9d11fec4"
)

// A rekt job produces the same hash with any kernels and any number of members, even if it restarts midway. The
// portable kernels compute the part before the restart.
func TestTrain_ReKTIsDeterministicAcrossKernelsMembersAndRestarts(t *testing.T) {
	t.Parallel()
	numbers := []int{1, 2, 3}
	if testing.Short() {
		numbers = []int{3} // the restart below covers one and two members
	}
	var valid metric.Binary
	for _, members := range numbers {
		r := newRound(t, members, traintest.NewStudents(80))
		r.students.WithItems(t, r.blobs)
		results, errs := r.run(t.Context(), traintest.ReKT())
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
		valid = cmp.Or(valid, decode(t, results[0]).Valid)
		if epoch := wire.BestEpoch(r.epochs); valid.LogLoss == epoch.ValidLoss {
			t.Errorf("the validation loss is the best epoch's %v, want the loss with item corrections", epoch.ValidLoss)
		}
		for rank, result := range results {
			if got := decode(t, result).Valid; got != valid {
				t.Errorf("member %d of %d: validation metrics %+v, want %+v", rank, members, got, valid)
			}
			if got, f := decode(t, result).Weights, result.Outputs["weights"]; got != rektWeights || f != rektFile {
				t.Errorf("member %d of %d: weights %s in %s, want %s in %s", rank, members, got, f, rektWeights, rektFile)
			}
		}
	}
	first := newRound(t, 1, traintest.NewStudents(80))
	first.students.WithItems(t, first.blobs)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	first.onSave = func(wire.Checkpoint) { cancel() }
	if _, errs := first.run(ctx, withPortableKernels(traintest.ReKT())); errors.Join(errs...) == nil || len(first.checkpoints) == 0 {
		t.Skip("the round ended before it could be broken")
	}
	next := newRound(t, 2, first.students)
	next.blobs, next.Round.From = first.blobs, first.checkpoints[0].Hash
	results, errs := next.run(t.Context(), traintest.ReKT())
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	if got := decode(t, results[0]).Weights; got != rektWeights {
		t.Errorf("after a restart %s, want %s", got, rektWeights)
	}
	if got := decode(t, results[0]).Valid; got != valid {
		t.Errorf("validation metrics after a restart %+v, want %+v", got, valid)
	}
}

func TestTrain_ReKTRejectsShardsWithoutItems(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(80))
	if _, errs := r.run(t.Context(), traintest.ReKT()); errs[0] == nil || !strings.Contains(errs[0].Error(), "items") {
		t.Errorf("shards without items: %v", errs[0])
	}
}

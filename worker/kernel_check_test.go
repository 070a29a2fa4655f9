package worker

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/kernels"
)

func TestCheckKernels_RefusesTrainingOnAFaultyWorker(t *testing.T) {
	t.Parallel()
	c := newCluster()
	cfg := testConfig(t, c)
	cfg.CheckArithmetic = func(context.Context) error { return errors.New("1 + 1 = 3") }
	n, err := Start(context.Background(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer closeNode(t, c, n)
	c.assign("job/train/0", stagekind.Train, jobfile.Elastic, "{}")
	c.await(t, "the result", func() bool { return len(c.results) > 0 })
	c.update(func() {
		if r := c.results[0]; !strings.Contains(r.Error, "computes wrong results") || r.DiscardState {
			t.Errorf("got %+v, want a refusal that keeps the stage's state", r)
		}
	})
}

func TestCheckAfterFailure_ChecksArithmeticAfterAnOverflow(t *testing.T) {
	t.Parallel()
	c := newCluster()
	cfg := testConfig(t, c)
	var isFaulty atomic.Bool
	cfg.CheckArithmetic = func(context.Context) error {
		if isFaulty.Load() {
			return errors.New("1 + 1 = 3")
		}
		return nil
	}
	n, err := Start(context.Background(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer closeNode(t, c, n)
	if err := n.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	isFaulty.Store(true)
	n.checkAfterFailure(t.Context(), t.Context(), &kernels.NonFiniteError{})
	if got := n.fault().Evidence; got != wire.EvidenceProof {
		t.Errorf("got evidence %q, want %q", got, wire.EvidenceProof)
	}
}

package retrain_test

import (
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/retrain"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestDueRetrainings_FollowsTheEarliestDeadline(t *testing.T) {
	for name, c := range map[string]struct {
		second, cutoff time.Duration // the first erasure has 100 hours
		isCanary       bool
	}{
		"later deadline":   {second: 200 * time.Hour, cutoff: 90 * time.Hour},
		"earlier deadline": {second: 10 * time.Hour, cutoff: 9 * time.Hour},
		"no deadline":      {},
		"canary":           {second: 200 * time.Hour, isCanary: true, cutoff: 86*time.Hour - time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			h := schedulertest.NewTraffic(t, 1)
			h.Must(wire.CmdPromote, wire.Promote{Model: schedulertest.Rasch, Version: 1, Stage: wire.Production})
			if c.isCanary {
				h.Start(1, jobfile.DeploySpec{Replicas: 1, Strategy: "canary", Canary: []int{10, 50}, Hold: "1h"})
				h.StartReplica(1)
				h.Roll()
			}
			h.EraseWithin(1, "ada", 100*time.Hour)
			h.EraseWithin(1, "bob", c.second)
			cutoff := h.Now + c.cutoff.Milliseconds()
			if got := len(retrain.DueRetrainings(h.Store.Read(), cutoff)); got != 1 {
				t.Errorf("retrainings at the cutoff = %d, want 1", got)
			}
			if got := len(retrain.DueRetrainings(h.Store.Read(), cutoff-1000)); c.cutoff > 0 && got != 0 {
				t.Errorf("retrainings before the cutoff = %d, want 0", got)
			}
		})
	}
}

func TestKeepsWeights_WaitsForReadersAfterTheCutoff(t *testing.T) {
	h := schedulertest.NewTraffic(t, 1)
	h.EraseWithin(1, "ada", time.Hour)
	version, _ := h.Store.Read().Version(nil, schedulertest.Rasch, 1)
	inputs := map[string]string{"weights": version.Weights}
	h.Submit("reader", 0, wire.Stage{Name: "read", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1, Inputs: inputs})
	if !retrain.KeepsWeights(h.Store.Read(), version, version.Remaining.Deadline) {
		t.Error("KeepsWeights = false during the job, want true")
	}
	h.Finishes("reader", "read", wire.TaskResult{})
	if retrain.KeepsWeights(h.Store.Read(), version, version.Remaining.Deadline) {
		t.Error("KeepsWeights = true after the job, want false")
	}
}

func TestDueErasures_IgnoresOtherStudentsIfEitherHasADeadline(t *testing.T) {
	for _, c := range []struct {
		own, other time.Duration
		want       int
	}{{want: 0}, {own: time.Hour, want: 1}, {other: time.Hour, want: 1}} {
		h := schedulertest.NewTraffic(t, 2)
		h.Must(wire.CmdPromote, wire.Promote{Model: schedulertest.Rasch, Version: 2, Stage: wire.Production})
		h.EraseWithin(1, "ada", c.own)
		h.EraseWithin(2, "bob", c.other)
		h.Must(wire.CmdErase, wire.Erase{Learned: []wire.LearnedVersion{{Model: schedulertest.Rasch, Version: 1, DropWeights: true}}})
		if got := len(retrain.DueErasures(h.Store.Read(), 9)); got != c.want {
			t.Errorf("%+v: due certificates = %d, want %d", c, got, c.want)
		}
	}
}

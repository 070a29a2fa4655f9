package placement_test

import (
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// eraseWithin erases a student of a version, with a deadline after the given period. A period of 0 means no deadline.
func (h *traffic) eraseWithin(version int, student string, period time.Duration) {
	h.t.Helper()
	record := wire.ForgottenStudent{ID: student, Salt: []byte("salt")}
	if period != 0 {
		record.Deadline = h.now + period.Milliseconds()
	}
	h.must(wire.CmdForgetStudents, wire.ForgetStudents{Students: []wire.ForgottenStudent{record}})
	students := []string{student}
	learned := wire.LearnedVersion{Model: rasch, Version: version, Remaining: &wire.RemainingData{Since: h.now}, Students: students}
	h.must(wire.CmdErase, wire.Erase{Learned: []wire.LearnedVersion{learned}, Students: students})
}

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
			h := newTraffic(t, 1)
			h.must(wire.CmdPromote, wire.Promote{Model: rasch, Version: 1, Stage: wire.Production})
			if c.isCanary {
				h.start(1, jobfile.DeploySpec{Replicas: 1, Strategy: "canary", Canary: []int{10, 50}, Hold: "1h"})
				h.startReplica(1)
				h.roll()
			}
			h.eraseWithin(1, "ada", 100*time.Hour)
			h.eraseWithin(1, "bob", c.second)
			cutoff := h.now + c.cutoff.Milliseconds()
			if got := len(placement.DueRetrainings(h.s.Read(), cutoff)); got != 1 {
				t.Errorf("retrainings at the cutoff = %d, want 1", got)
			}
			if got := len(placement.DueRetrainings(h.s.Read(), cutoff-1000)); c.cutoff > 0 && got != 0 {
				t.Errorf("retrainings before the cutoff = %d, want 0", got)
			}
		})
	}
}

func TestKeepsWeights_WaitsForReadersAfterTheCutoff(t *testing.T) {
	h := newTraffic(t, 1)
	h.eraseWithin(1, "ada", time.Hour)
	version, _ := h.s.Read().Version(nil, rasch, 1)
	inputs := map[string]string{"weights": version.Weights}
	h.submit("reader", 0, wire.Stage{Name: "read", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1, Inputs: inputs})
	if !placement.KeepsWeights(h.s.Read(), version, version.Remaining.Deadline) {
		t.Error("KeepsWeights = false during the job, want true")
	}
	h.finishes("reader", "read", wire.TaskResult{})
	if placement.KeepsWeights(h.s.Read(), version, version.Remaining.Deadline) {
		t.Error("KeepsWeights = true after the job, want false")
	}
}

func TestDueErasures_IgnoresOtherStudentsIfEitherHasADeadline(t *testing.T) {
	for _, c := range []struct {
		own, other time.Duration
		want       int
	}{{want: 0}, {own: time.Hour, want: 1}, {other: time.Hour, want: 1}} {
		h := newTraffic(t, 2)
		h.must(wire.CmdPromote, wire.Promote{Model: rasch, Version: 2, Stage: wire.Production})
		h.eraseWithin(1, "ada", c.own)
		h.eraseWithin(2, "bob", c.other)
		h.must(wire.CmdErase, wire.Erase{Learned: []wire.LearnedVersion{{Model: rasch, Version: 1, DropWeights: true}}})
		if got := len(placement.DueErasures(h.s.Read(), 9)); got != c.want {
			t.Errorf("%+v: due certificates = %d, want %d", c, got, c.want)
		}
	}
}

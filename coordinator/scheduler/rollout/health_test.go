package rollout_test

import (
	"strings"
	"testing"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/wire"
)

// fasterVersion returns a comparison in which the given baseline is clearly faster.
func fasterVersion(baseline int) *wire.LatencyComparison {
	return &wire.LatencyComparison{Version: baseline, Requests: 8, CandidateMS: 290, BaselineMS: 12, BaselineFaster: true}
}

// newTrial returns a cluster in which version 2 has just received traffic from version 1.
func newTrial(t *testing.T, strategy string) *schedulertest.Traffic {
	t.Helper()
	h := schedulertest.NewTraffic(t, 1)
	h.Start(1, schedulertest.SpecOf(strategy))
	h.Pass(5 * time.Second)
	h.Version(2)
	h.Start(2, schedulertest.SpecOf(strategy))
	h.Pass(5 * time.Second)
	return h
}

// setReplicasReady makes all replicas of a version ready or unready.
func setReplicasReady(h *schedulertest.Traffic, version int, isReady bool) {
	h.Stuck[version] = !isReady
	for _, k := range h.Store.Read().Tasks(nil, h.Deployment().Jobs[version], state.ServeStage) {
		h.Must(wire.CmdTaskReady, wire.TaskReady{Task: k.ID, Token: k.Token})
	}
	h.Ready()
}

func TestRollout_RollsBackSlowVersionOnlyIfPreviousIsCheaperOrFaster(t *testing.T) {
	equallySlow := &wire.LatencyComparison{Version: 1, Requests: 8, CandidateMS: 290, BaselineMS: 280}
	for _, c := range []struct {
		name         string
		comparison   *wire.LatencyComparison
		work         float64
		wantRollback bool
	}{
		{name: "costlier", comparison: equallySlow, work: 1.5, wantRollback: true},
		{name: "slightly costlier", comparison: equallySlow, work: 1.49},
		{name: "clearly faster", comparison: fasterVersion(1), wantRollback: true},
		{name: "equally slow", comparison: equallySlow},
		{name: "missing figure"},
		{name: "figure of an earlier rollout", comparison: fasterVersion(7)},
	} {
		for _, strategy := range []string{"canary", "blue-green"} {
			t.Run(c.name+"/"+strategy, func(t *testing.T) {
				h := newTrial(t, strategy)
				h.Live[1] = healthy(1) // other requests, so it is no evidence
				h.Live[2] = wire.LiveStats{Requests: 100, P99MS: 300, LatencyComparison: c.comparison, RelativeWork: c.work}
				h.Pass(11 * time.Minute) // both canary steps

				wantVersion := 2
				if c.wantRollback {
					wantVersion = 1
				}
				if d := h.Deployment(); d.Share(wantVersion) != 100 {
					t.Errorf("routes = %v (%s), want all traffic on version %d", d.Routes, d.Reason, wantVersion)
				}
				m, _ := h.Store.Read().Model(nil, schedulertest.Rasch)
				isBlocked := len(m.Rollbacks) > 0
				if isBlocked != c.wantRollback {
					t.Errorf("blocked = %t, want %t", isBlocked, c.wantRollback)
				}
			})
		}
	}
}

func TestRollout_AppliesLatencyThresholdAloneIfPreviousHasNoReplica(t *testing.T) {
	for _, strategy := range []string{"canary", "blue-green"} {
		t.Run(strategy, func(t *testing.T) {
			h := newTrial(t, strategy)
			setReplicasReady(h, 1, false)
			h.Live[2] = wire.LiveStats{Requests: 100, P99MS: 300}
			h.Pass(time.Minute)
			setReplicasReady(h, 1, true)
			h.Pass(5 * time.Second)

			d := h.Deployment()
			if d.Share(1) != 100 {
				t.Errorf("routes = %v, want all traffic on version 1", d.Routes)
			}
			if want := "had no replica"; !strings.Contains(d.Reason, want) {
				t.Errorf("reason = %q, want it to contain %q", d.Reason, want)
			}
		})
	}
}

func TestRollout_ComparesLatencyAgainAfterBriefLossOfReplicas(t *testing.T) {
	h := newTrial(t, "blue-green")
	setReplicasReady(h, 1, false)
	h.Live[2] = wire.LiveStats{Requests: 100, P99MS: 300}
	h.Pass(20 * time.Second)
	setReplicasReady(h, 1, true)
	h.Pass(time.Minute)
	if d := h.Deployment(); d.Share(2) != 100 {
		t.Errorf("routes = %v (%s), want all traffic on version 2", d.Routes, d.Reason)
	}
}

func TestRollout_ForgetsThatPreviousWasFasterEarlier(t *testing.T) {
	h := newTrial(t, "blue-green")
	h.Live[2] = wire.LiveStats{Requests: 100, P99MS: 300, LatencyComparison: fasterVersion(1)}
	h.Pass(20 * time.Second)
	h.Live[2] = wire.LiveStats{Requests: 100, P99MS: 300}
	h.Pass(time.Minute)
	if d := h.Deployment(); d.Share(2) != 100 {
		t.Errorf("routes = %v (%s), want all traffic on version 2", d.Routes, d.Reason)
	}
}

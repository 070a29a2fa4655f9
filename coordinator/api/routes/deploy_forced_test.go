package routes_test

import (
	"testing"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/scheduler/rollout"
	"cohort/coordinator/wire"
)

// rollAsLeader executes the rollout decisions once, with the leader as the actor.
func (b *bench) rollAsLeader() {
	b.t.Helper()
	noTraffic := func(string) map[int]wire.LiveStats { return nil }
	decisions, _, _ := rollout.Decide(b.state.Read(), time.Now().UnixMilli(), noTraffic, rollout.Health{})
	for _, d := range decisions {
		env, err := state.Envelope(d.Number, d.Body, "leader", "")
		if err != nil {
			b.t.Fatal(err)
		}
		if out, err := b.Propose(b.t.Context(), env); err != nil || out.Code != wire.OK {
			b.t.Fatalf("got %+v, %v, want success", out, err)
		}
	}
}

func TestModelHistory_NamesAdminWhoForcedDeployment(t *testing.T) {
	const reason = "the exam"
	b := newBench(t)
	b.ready()
	b.make("j1", "w1", -0.1)
	if _, err := b.admin.StartDeployment(t.Context(), "rasch", wire.DeployRequest{Version: 1, Auto: true, Force: true, Reason: reason}); err != nil {
		t.Fatal(err)
	}
	b.serve()
	b.rollAsLeader()
	b.make("j2", "w2", -0.1)
	direct := wire.Promote{Model: "rasch", Version: 2, Stage: wire.Production, Force: true, Reason: "directly"}
	if _, err := b.admin.Promote(t.Context(), direct); err != nil {
		t.Fatal(err)
	}
	history, err := b.api.ModelHistory(t.Context(), "rasch", time.Time{})
	if err != nil || len(history.Changes) != 5 {
		t.Fatalf("got %+v, %v, want 5 changes", history, err)
	}
	if got, admin := history.Changes[2], history.Changes[4].Actor; got.Actor != admin || got.Reason != reason {
		t.Errorf("got actor %q and reason %q, want %q and %q", got.Actor, got.Reason, admin, reason)
	}
}

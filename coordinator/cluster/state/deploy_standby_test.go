package state_test

import (
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestRollback_KeepsTheNumberOfReplicas(t *testing.T) {
	l := servedInTurn(t, featurelevel.StandbyVersions, 2)
	scale := startOf(2)
	scale.Spec.Replicas = 5
	l.must(wire.CmdStartDeployment, scale)
	l.rollBack(false)
	if got := len(l.replicas(1)); got != 5 {
		t.Errorf("got %d replicas, want 5", got)
	}
}

func TestRollback_UndoesARolloutThatFollowedARegistryRollback(t *testing.T) {
	l := servedInTurn(t, featurelevel.StandbyVersions, 2)
	l.must(wire.CmdPromote, back(0))
	l.rollOut(l.version("j3", "w3", asIs))
	l.rollBack(false)
	if d := l.deployment(); d.Base() != 2 || l.production() != 1 {
		t.Errorf("version %d serves and version %d is in production, want 2 and 1", d.Base(), l.production())
	}
}

func TestRollback_DiscardsTheReplicaCountOfAnAbandonedRollout(t *testing.T) {
	for _, hasTraffic := range []bool{false, true} {
		l := servedInTurn(t, featurelevel.StandbyVersions, 1)
		start := startOf(l.version("j2", "w2", asIs))
		start.Spec.Replicas = 1
		l.must(wire.CmdStartDeployment, start)
		if hasTraffic {
			l.serve(2)
			l.route(split(1, 90, 2))
		}
		l.rollBack(false)
		if wanted, got := l.deployment().Spec.Replicas, len(l.replicas(1)); wanted != 2 || got != 2 {
			t.Errorf("with traffic %t: got %d of %d replicas, want 2 of 2", hasTraffic, got, wanted)
		}
	}
}

func TestRollback_StartsOnlyAFormerProductionVersion(t *testing.T) {
	l := servedInTurn(t, featurelevel.StandbyVersions, 1)
	start := startOf(l.version("j2", "w2", asIs))
	start.Rollback = true
	l.declined(wire.CmdStartDeployment, start, wire.CodeConflict, "not in production before")
}

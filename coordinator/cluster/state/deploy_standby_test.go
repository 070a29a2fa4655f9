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

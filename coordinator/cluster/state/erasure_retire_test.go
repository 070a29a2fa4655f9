package state_test

import (
	"fmt"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// rollOut starts a replica of a version, and gives it all traffic.
func (l *log) rollOut(version int) {
	l.t.Helper()
	l.start(version)
	l.serve(version)
	l.route(all(version))
}

// servedInTurn returns a log in which the versions from 1 to count have had the traffic in turn.
func servedInTurn(t *testing.T, level, count int) *log {
	t.Helper()
	l := registryAt(t, level)
	for n := 1; n <= count; n++ {
		l.rollOut(l.version(fmt.Sprint("j", n), fmt.Sprint("w", n), asIs))
	}
	return l
}

// eraseFrom records that a version was trained on an erased student.
func (l *log) eraseFrom(version int, dropWeights bool) {
	l.t.Helper()
	learned := wire.LearnedVersion{Model: rasch, Version: version, Remaining: &wire.RemainingData{Dataset: "rest"}, DropWeights: dropWeights}
	l.must(wire.CmdErase, wire.Erase{Learned: []wire.LearnedVersion{learned}})
}

func TestRollback_NeverRestoresARetrainedVersion(t *testing.T) {
	l := servedInTurn(t, featurelevel.SafeRetraining, 2)
	l.eraseFrom(2, false)
	l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "j3", Name: wire.RetrainingName(rasch)}, Stages: l.lifeOf("w3")})
	l.rollOut(l.ends("j3", "w3", asIs))

	if got := l.deployment().Previous; got != 0 {
		t.Errorf("the deployment would roll back to version %d, want none", got)
	}
	l.declined(wire.CmdPromote, back(2), wire.CodeConflict, "version 3 has replaced")
	l.declined(wire.CmdStartDeployment, startOf(2), wire.CodeConflict, "version 3 has replaced")
	l.declined(wire.CmdMoveTraffic, wire.MoveTraffic{Model: rasch, Routes: split(2, 50, 3)}, wire.CodeConflict, "version 3 has replaced")
	l.must(wire.CmdPromote, back(0))
	if got := l.production(); got != 1 {
		t.Errorf("version %d is in production, want 1", got)
	}
}

func TestRollback_RestoresAVersionThatWasNotRetrained(t *testing.T) {
	l := servedInTurn(t, featurelevel.SafeRetraining, 1)
	l.eraseFrom(1, false)
	l.rollOut(l.version("j2", "w2", asIs))
	l.rollBack(false)
	if got := l.production(); got != 1 {
		t.Errorf("version %d is in production, want 1", got)
	}
}

func TestRollback_SkipsVersionsWithoutWeights(t *testing.T) {
	for _, level := range []int{featurelevel.SafeRetraining - 1, featurelevel.SafeRetraining} {
		l := servedInTurn(t, level, 3)
		l.must(wire.CmdStopDeployment, wire.StopDeployment{Model: rasch, Version: 2})
		l.eraseFrom(2, true)
		if level < featurelevel.SafeRetraining {
			l.declined(wire.CmdPromote, back(0), wire.CodeConflict, "no weights")
			l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.SafeRetraining})
		}
		l.declined(wire.CmdDeleteVersion, wire.DeleteVersion{Model: rasch, Version: 1}, wire.CodeConflict, "rollback")
		l.must(wire.CmdPromote, back(0))
		if got := l.production(); got != 1 {
			t.Errorf("after an erasure at level %d: version %d is in production, want 1", level, got)
		}
	}
}

func TestRollback_NeverRestoresAVersionThatARetrainingDisplaced(t *testing.T) {
	l := servedInTurn(t, featurelevel.SafeRetraining, 2)
	l.must(wire.CmdPromote, back(0))
	l.eraseFrom(1, false)
	l.eraseFrom(2, false)
	l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "j3", Name: wire.RetrainingName(rasch)}, Stages: l.lifeOf("w3")})
	l.rollOut(l.ends("j3", "w3", asIs))
	l.declined(wire.CmdMoveTraffic, wire.MoveTraffic{Model: rasch, Rollback: true}, wire.CodeConflict, "nothing to roll back to")
}

package routes_test

import (
	"fmt"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// servingThird returns a bench on which the versions 1 to 3 have served in turn.
func servingThird(t *testing.T, level int) *bench {
	t.Helper()
	b := newStartingBench(t)
	b.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: level})
	b.ready()
	for n := 1; n <= 3; n++ {
		b.make(fmt.Sprint("j", n), fmt.Sprint("w", n), 0.1)
		b.startVersion(n, true)
		b.roll()
	}
	return b
}

// startVersion starts a version with one ready replica.
func (b *bench) startVersion(version int, auto bool) {
	b.t.Helper()
	q := wire.DeployRequest{Version: version, Auto: auto, Spec: jobfile.DefaultDeploy()}
	q.Spec.Replicas = 1
	b.accepted(b.api.StartDeployment(b.t.Context(), "rasch", q))
	b.serve()
}

func (b *bench) accepted(_ wire.Outcome, err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *bench) rollBackModel(q wire.Promote) {
	b.t.Helper()
	q.Model = "rasch"
	q.Rollback = true
	b.accepted(b.api.Promote(b.t.Context(), q))
}

func (b *bench) expectVersions(production, serving int) {
	b.t.Helper()
	if m, _ := b.state.Read().Model(nil, "rasch"); m.Production != production {
		b.t.Errorf("production = %d, want %d", m.Production, production)
	}
	if d := b.deployed(); d.Share(serving) != 100 {
		b.t.Errorf("routes = %v, want all traffic at version %d", d.Routes, serving)
	}
}

// atBothLevels runs a test during a rolling upgrade, and after it.
func atBothLevels(t *testing.T, test func(b *bench)) {
	for _, level := range []int{featurelevel.Oldest, featurelevel.Newest} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) { test(servingThird(t, level)) })
	}
}

func TestModelRollback_MovesTrafficToAStandbyVersionInOneWrite(t *testing.T) {
	atBothLevels(t, func(b *bench) {
		before := b.state.Read().Index()
		b.rollBackModel(wire.Promote{})
		b.expectVersions(2, 2)
		if got := b.state.Read().Index() - before; got != 1 {
			b.t.Errorf("writes = %d, want 1", got)
		}
	})
}

func TestModelRollback_GoesBackOnceWhileReplicasStart(t *testing.T) {
	atBothLevels(t, func(b *bench) {
		ctx := b.t.Context()
		b.accepted(b.api.StopDeployment(ctx, "rasch", wire.UndeployRequest{Version: 2}))
		b.rollBackModel(wire.Promote{})
		b.expectVersions(2, 3)
		b.rollBackModel(wire.Promote{}) // a colleague sees that version 3 still serves
		named := wire.TrafficRequest{Version: 2}
		b.accepted(b.api.RollBackDeployment(ctx, "rasch", named))
		b.serve()
		b.roll()
		b.accepted(b.api.RollBackDeployment(ctx, "rasch", named))
		b.expectVersions(2, 2)
	})
}

func TestModelRollback_CompletesAnEarlierRollbackOfTheRegistry(t *testing.T) {
	atBothLevels(t, func(b *bench) {
		b.must(wire.CmdPromote, wire.Promote{Model: "rasch", Rollback: true})
		b.rollBackModel(wire.Promote{})
		b.expectVersions(2, 2)
	})
}

func TestModelRollback_ReachesItsTargetDuringARollout(t *testing.T) {
	for _, incoming := range []int{2, 4} {
		atBothLevels(t, func(b *bench) {
			b.make("j4", "w4", 0.1)
			b.startVersion(incoming, false)
			routes := []wire.Route{{Version: 3, Percent: 90}, {Version: incoming, Percent: 10}}
			b.accepted(b.api.MoveTraffic(b.t.Context(), "rasch", wire.TrafficRequest{Routes: routes}))
			b.rollBackModel(wire.Promote{Traffic: true})
			b.roll()
			b.expectVersions(2, 2)
		})
	}
}

func TestModelRollback_MovesOtherTrafficOnlyOnRequest(t *testing.T) {
	atBothLevels(t, func(b *bench) {
		for n := 4; n <= 5; n++ {
			b.make(fmt.Sprint("j", n), fmt.Sprint("w", n), 0.1)
			b.must(wire.CmdPromote, wire.Promote{Model: "rasch", Version: n, Stage: wire.Production})
		}
		b.rollBackModel(wire.Promote{})
		b.serve()
		b.roll()
		b.expectVersions(4, 3)

		b.rollBackModel(wire.Promote{Version: 4, Traffic: true})
		b.serve()
		b.roll()
		b.expectVersions(4, 4)
	})
}

func TestModelRollback_RefusesAStaleIndex(t *testing.T) {
	b := servingThird(t, wire.FeatureLevel)
	_, err := b.api.Promote(t.Context(), wire.Promote{Model: "rasch", Rollback: true, CheckIndex: 1})
	if code(err) != wire.CodeConflict {
		t.Errorf("error = %v, want a conflict", err)
	}
	b.expectVersions(3, 3)
}

package state_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/explain"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// promotedBeyondTraffic returns a log in which version 1 serves, and versions 2 and 3 were promoted without a deployment.
func promotedBeyondTraffic(t *testing.T, level int) *log {
	t.Helper()
	l := servedInTurn(t, level, 1)
	l.must(wire.CmdPromote, to(l.version("j2", "w2", asIs), wire.Production))
	l.must(wire.CmdPromote, to(l.version("j3", "w3", asIs), wire.Production))
	return l
}

func TestModelRollback_CancelsOnlyTheRolloutOfARolledBackVersion(t *testing.T) {
	const level = wire.FeatureLevel
	forced := wire.Promote{Model: rasch, Version: 1, Stage: wire.Production, Force: true, Admin: true, Reason: "bad"}
	for name, c := range map[string]struct {
		level, incoming, share int
		command                wire.Promote
		wantProduction         int
		wantCancelled          bool
	}{
		"canary":                 {level, 3, 10, back(0), 2, true},
		"no traffic yet":         {level, 3, 0, back(0), 2, true},
		"version in between":     {level, 2, 10, back(1), 1, true},
		"forced earlier version": {featurelevel.ProtectedRollouts - 1, 3, 10, forced, 1, true},
		"target of the rollback": {level, 2, 10, back(0), 2, false},
		"staging test":           {level, 4, 0, back(0), 2, false},
		"before the upgrade":     {featurelevel.LastingRollbacks - 1, 3, 10, back(0), 2, false},
	} {
		t.Run(name, func(t *testing.T) {
			l := promotedBeyondTraffic(t, c.level)
			l.version("j4", "w4", asIs)
			l.start(c.incoming)
			l.serve(c.incoming)
			if c.share > 0 {
				l.route(split(1, 100-c.share, c.incoming))
			}
			before := l.s.Read()
			wantRoutes := l.deployment().Routes
			wantNext := c.incoming
			if c.wantCancelled {
				wantRoutes = all(1)
				wantNext = 0
			}

			out := l.must(wire.CmdPromote, c.command)
			if got := l.production(); got != c.wantProduction {
				t.Errorf("production = %d, want %d", got, c.wantProduction)
			}
			if got := l.deployment().Next; got != wantNext {
				t.Errorf("incoming version = %d, want %d", got, wantNext)
			}
			if diff := cmp.Diff(wantRoutes, l.deployment().Routes); diff != "" {
				t.Errorf("routes (-want +got):\n%s", diff)
			}
			note := explain.DescribeCancelledRollout(l.s.Read(), before, rasch, out.Index)
			if got := strings.Contains(note, "was cancelled"); got != c.wantCancelled {
				t.Errorf("note = %q, want a cancellation: %t", note, c.wantCancelled)
			}
		})
	}
}

func TestModelRollback_SendsNoTrafficToAVersionWithoutReplicas(t *testing.T) {
	l := promotedBeyondTraffic(t, wire.FeatureLevel)
	l.start(3)
	l.serve(3)
	l.route(split(1, 90, 3))
	replica := l.task("serve1/serve/0")
	l.must(wire.CmdTaskReady, wire.TaskReady{Task: replica.ID, Token: replica.Token})
	l.declined(wire.CmdPromote, back(0), wire.CodeConflict, "has no ready replica")
	if got := l.production(); got != 3 {
		t.Errorf("production = %d, want 3", got)
	}
}

func TestRollback_OfARolloutChangesTheRegistryOnlyForItsOwnVersion(t *testing.T) {
	for name, c := range map[string]struct{ level, promoted, wantProduction int }{
		"another version":    {featurelevel.SafeRollbacks, 3, 3},
		"its own version":    {featurelevel.SafeRollbacks, 2, 1},
		"before the upgrade": {featurelevel.SafeRollbacks - 1, 3, 1},
	} {
		t.Run(name, func(t *testing.T) {
			l := testedManually(t, c.level, asIs)
			l.version("j3", "w3", asIs)
			l.route(split(1, 90, 2))
			l.must(wire.CmdPromote, to(c.promoted, wire.Production))
			l.rollBack(false)
			if got := l.production(); got != c.wantProduction {
				t.Errorf("production = %d, want %d", got, c.wantProduction)
			}
		})
	}
}

func TestRollback_SkipsRolledBackVersions(t *testing.T) {
	for _, level := range []int{featurelevel.SafeRollbacks - 1, featurelevel.SafeRollbacks} {
		l := secondVersionReady(t, level)
		l.route(all(2))
		l.must(wire.CmdPromote, wire.Promote{Model: rasch, Version: 1, Stage: wire.Production, Force: true, Admin: true, Reason: "harmful"})
		l.start(1)
		l.route(all(1))
		if level < featurelevel.SafeRollbacks {
			if got := l.deployment().Previous; got != 2 {
				t.Errorf("standby version before the upgrade = %d, want 2", got)
			}
			l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.SafeRollbacks})
		}

		l.declined(wire.CmdMoveTraffic, wire.MoveTraffic{Model: rasch, Rollback: true}, wire.CodeConflict, "nothing to roll back to")
		l.declined(wire.CmdPromote, back(0), wire.CodeConflict, "were rolled back")
		if got := l.s.Read().VersionBeforeServing(new(l.deployment())); got != 0 {
			t.Errorf("from level %d: target without a standby version = %d, want none", level, got)
		}
		l.must(wire.CmdPromote, back(2))
	}
}

func TestRollback_OfARolloutReturnsToARolledBackServingVersion(t *testing.T) {
	l := servedInTurn(t, featurelevel.SafeRollbacks, 2)
	l.must(wire.CmdPromote, back(0))
	l.start(l.version("j3", "w3", asIs))
	l.serve(3)
	l.route(split(2, 90, 3))
	l.rollBack(false)
	if diff := cmp.Diff(all(2), l.deployment().Routes); diff != "" {
		t.Errorf("routes (-want +got):\n%s", diff)
	}
}

func TestRollback_KeepsItsTargetAfterATrialOfThatVersion(t *testing.T) {
	for _, isAutomatic := range []bool{false, true} {
		l := secondVersionReady(t, featurelevel.SafeRollbacks)
		l.route(all(2))
		l.start(1)
		l.route(split(2, 90, 1))
		l.rollBack(isAutomatic)
		m, _ := l.s.Read().Model(nil, rasch)
		if m.IsRolledBack(1) != isAutomatic || (m.Previous == 1) == isAutomatic {
			t.Errorf("automatic = %t: rollbacks = %+v and previous = %d, want version 1 skipped only after an automatic rollback",
				isAutomatic, m.Rollbacks, m.Previous)
		}
	}
}

func TestPromote_RefusesOnlyAnotherProductionVersionDuringARollout(t *testing.T) {
	for name, c := range map[string]struct {
		level     int
		command   wire.Promote
		isRefused bool
	}{
		"another version":        {featurelevel.ProtectedRollouts, to(3, wire.Production), true},
		"the incoming version":   {featurelevel.ProtectedRollouts, to(2, wire.Production), false},
		"the production version": {featurelevel.ProtectedRollouts, to(1, wire.Production), false},
		"another stage":          {featurelevel.ProtectedRollouts, to(3, wire.Staging), false},
		"before the upgrade":     {featurelevel.ProtectedRollouts - 1, to(3, wire.Production), false},
	} {
		t.Run(name, func(t *testing.T) {
			l := testedManually(t, c.level, asIs)
			l.version("j3", "w3", asIs)
			if c.isRefused {
				l.declined(wire.CmdPromote, c.command, wire.CodeConflict, "during the rollout of version 2")
				return
			}
			l.must(wire.CmdPromote, c.command)
		})
	}
}

func TestRollback_ReturnsProductionBeforeAnyTrafficHasMoved(t *testing.T) {
	for level, want := range map[int]int{featurelevel.ProtectedRollouts: 1, featurelevel.ProtectedRollouts - 1: 2} {
		l := testedManually(t, level, asIs)
		l.must(wire.CmdPromote, to(2, wire.Production))
		l.rollBack(false)
		if got := l.production(); got != want {
			t.Errorf("level %d: production = %d, want %d", level, got, want)
		}
		l.expectRollbacks(2)
	}
}

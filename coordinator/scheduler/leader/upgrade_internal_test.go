package leader

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// coreAtLevel returns the core of a leader whose state has a feature level.
func coreAtLevel(t *testing.T, level int) service.Core {
	t.Helper()
	store := state.New()
	core := service.Core{
		State: store, Log: slog.New(slog.DiscardHandler), Now: time.Now,
		Propose: func(_ context.Context, env wire.Envelope) (wire.Outcome, error) {
			return store.Apply(store.Read().Index()+1, env), nil
		},
	}
	if level > featurelevel.Initial {
		core.Try(t.Context(), wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: level})
	}
	return core
}

func TestMigrate_RaisesOnlyOutdatedLevels(t *testing.T) {
	const outdated = featurelevel.Oldest - 1
	tests := []struct {
		name              string
		level, otherVoter int
		want              int
	}{
		{name: "outdated", level: outdated, otherVoter: featurelevel.Newest, want: featurelevel.Newest},
		{name: "previous release", level: featurelevel.Oldest, otherVoter: featurelevel.Newest, want: featurelevel.Oldest},
		{name: "running old voter", level: outdated, otherVoter: outdated, want: outdated},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			voters := []wire.Coordinator{
				{ID: "c1", Voter: true, Alive: true, Level: featurelevel.Newest},
				{ID: "c2", Voter: true, Alive: true, Level: test.otherVoter},
			}
			l := &loop{Config: Config{
				Core: coreAtLevel(t, test.level), Level: featurelevel.Newest, Coordinators: func() []wire.Coordinator { return voters },
			}}
			canRun := l.migrate(t.Context())
			if got := l.State.Read().Level(); got != test.want {
				t.Errorf("level = %d, want %d", got, test.want)
			}
			if want := test.want != outdated; canRun != want {
				t.Errorf("migrate() = %t, want %t", canRun, want)
			}
		})
	}
}

func TestLeadership_WorkWaitsForFeatureLevelOfNewCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		core := coreAtLevel(t, featurelevel.Initial)
		l := &Leadership{state: core.State}
		done := make(chan struct{})
		go func() {
			defer close(done)
			l.awaitFeatureLevel(t.Context())
		}()
		synctest.Wait()
		select {
		case <-done:
			t.Fatal("the wait ended at the initial level, want it to continue")
		default:
		}
		core.Try(t.Context(), wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.Newest})
		<-done
	})
}

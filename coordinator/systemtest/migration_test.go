package systemtest

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/support/seedtest"
)

const outdatedLevel = featurelevel.Oldest - 2

// withOutdatedCluster runs a test on three stopped coordinators whose data has outdatedLevel. A coordinator starts with this
// release if the test has set its entry of isUpgraded. Upgraded coordinators win the elections.
func withOutdatedCluster(t *testing.T, test func(t *testing.T, w *simCluster, isUpgraded map[string]bool)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		isUpgraded := map[string]bool{}
		w := &simCluster{t: t, ids: coordinatorIDs}
		w.configure = func(c *coordinator.Config) {
			if !isUpgraded[c.ID] {
				c.Level = outdatedLevel
				c.Timings.Heartbeat *= 5
				c.Timings.Election *= 5
			}
		}
		defer startSimCluster(w, seedtest.Seed(t)).close()
		w.awaitLevel(outdatedLevel, w.ids...)
		for _, id := range w.ids {
			w.stopCoordinator(id, false)
		}
		test(t, w, isUpgraded)
	})
}

func (w *simCluster) awaitLevel(level int, ids ...string) {
	w.t.Helper()
	for _, id := range ids {
		w.await("the feature level of "+id, 2*time.Minute, func() bool { return w.level(id) == level })
	}
}

func TestSimulatedMigration_DoesNotWaitForDeadVoter(t *testing.T) {
	t.Parallel()
	withOutdatedCluster(t, func(t *testing.T, w *simCluster, isUpgraded map[string]bool) {
		for _, id := range []string{"c1", "c2"} {
			isUpgraded[id] = true
			w.startCoordinator(id)
		}
		w.awaitLevel(wire.FeatureLevel, "c1", "c2")
		if _, err := w.client("person").Submit(t.Context(), graphJob("first")); err != nil {
			t.Errorf("submission after the migration: %v", err)
		}
	})
}

func TestSimulatedMigration_NamesRunningOldVoter(t *testing.T) {
	t.Parallel()
	withOutdatedCluster(t, func(t *testing.T, w *simCluster, isUpgraded map[string]bool) {
		isUpgraded["c1"] = true
		isUpgraded["c2"] = true
		w.startCoordinator("c3")
		w.startCoordinator("c1")
		api := w.clientOf("person", w.addrs[0])
		isBlocked := func() bool {
			_, err := api.Submit(t.Context(), graphJob("first"))
			return code(err) == wire.CodeNoLeader && strings.Contains(err.Error(), "waits for coordinator c3, which supports only")
		}
		w.await("an error that names c3", 5*time.Minute, isBlocked)
		w.startCoordinator("c2")
		since := time.Now()
		w.await("five minutes of waiting", 10*time.Minute, func() bool {
			if !isBlocked() {
				t.Fatalf("the cluster stopped waiting for c3 after %v, at level %d", time.Since(since), w.level("c1"))
			}
			return time.Since(since) > 5*time.Minute
		})

		w.stopCoordinator("c3", false)
		isUpgraded["c3"] = true
		w.startCoordinator("c3")
		w.awaitLevel(wire.FeatureLevel, w.ids...)
		w.awaitEqualStates()
	})
}

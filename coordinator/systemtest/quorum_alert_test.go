package systemtest

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert/notify"
	"cohort/dataplane/support/seedtest"
)

// startQuorumWatch starts a cluster that watches only its quorum. expect checks all notices after a simulated minute.
func startQuorumWatch(t *testing.T, ids ...string) (w *simCluster, expect func(what string, want ...string)) {
	t.Helper()
	box := &recordingReceiver{}
	rules := []jobfile.AlertRule{{Name: "quorum", When: jobfile.WhenQuorumLost}}
	w = startSimCluster(&simCluster{t: t, ids: ids, rules: rules, receivers: []notify.Named{{Receiver: box, Name: "box"}}}, seedtest.Seed(t))
	return w, func(what string, want ...string) {
		t.Helper()
		sleep(time.Minute)
		if d := cmp.Diff(want, box.all()); d != "" {
			t.Fatalf("notices after %s (-want +got):\n%s", what, d)
		}
	}
}

func TestQuorumAlert_OneOfSeveralSurvivorsNotifies(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w, expect := startQuorumWatch(t, "c1", "c2", "c3", "c4")
		defer w.close()
		expect("the first start")
		w.stopCoordinator("c1", false)
		w.stopCoordinator("c4", false)
		expect("the loss", "quorum firing 1")
		w.stopCoordinator("c2", false)
		w.startCoordinator("c2")
		expect("the sender's restart", "quorum firing 1")
		w.stopCoordinator("c3", false)
		w.startCoordinator("c1")
		expect("the return of a lower ID", "quorum firing 1")
		w.startCoordinator("c3")
		expect("the recovery", "quorum firing 1", "quorum resolved 1")
	})
}

func TestQuorumAlert_IsSilentWhileClusterWorks(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w, expect := startQuorumWatch(t, coordinatorIDs...)
		defer w.close()
		expect("the first start")
		for _, id := range w.ids {
			w.stopCoordinator(id, false)
			sleep(15 * time.Second)
			w.startCoordinator(id)
			w.await("readiness", time.Minute, func() bool { return w.isReady(id) })
		}
		for _, id := range w.ids {
			w.stopCoordinator(id, false)
		}
		sleep(time.Hour)
		for _, id := range w.ids {
			w.startCoordinator(id)
			sleep(10 * time.Second)
		}
		expect("a rolling restart and a full restart")
		w.net.Cut(w.leader(), w.followers()[0])
		expect("a follower has lost its link to the leader")
	})
}

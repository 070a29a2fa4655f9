package systemtest

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert/notify"
	"cohort/dataplane/support/seedtest"
)

// startQuorumWatch starts a cluster that watches only its quorum. expect checks all notices after a simulated minute.
func startQuorumWatch(t *testing.T, w *simCluster) (expect func(what string, want ...string)) {
	t.Helper()
	box := &recordingReceiver{}
	w.rules = []jobfile.AlertRule{{Name: "quorum", When: jobfile.WhenQuorumLost}}
	w.receivers = []notify.Named{{Receiver: box, Name: "box"}}
	startSimCluster(w, seedtest.Seed(t))
	return func(what string, want ...string) {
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
		w := &simCluster{t: t, ids: []string{"c1", "c2", "c3", "c4"}}
		expect := startQuorumWatch(t, w)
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
		w := &simCluster{t: t, ids: coordinatorIDs}
		expect := startQuorumWatch(t, w)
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

// Followers with full disks answer heartbeats, so the leader keeps its leadership without committing anything.
func TestQuorumAlert_StalledLeaderNotifies(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var isFull atomic.Bool
		w := &simCluster{t: t, ids: coordinatorIDs, configure: func(c *coordinator.Config) {
			c.Raft = lossyTransport{c.Raft.(raftTransport), &isFull}
			c.DiskFull = isFull.Load
		}}
		expect := startQuorumWatch(t, w)
		defer w.close()
		expect("the first start")
		api := w.through(w.leader())
		isFull.Store(true)
		if writes(t.Context(), api) {
			t.Fatal("a write succeeded, want a failure")
		}
		sleep(10 * time.Second) // the coordinator with the highest ID waits longest
		expect("the disks have filled", "quorum firing 1")
		isFull.Store(false)
		expect("the recovery", "quorum firing 1", "quorum resolved 1")
	})
}

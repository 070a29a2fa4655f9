package systemtest

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/seedtest"
)

// newGrowingCluster returns a cluster that c1 has bootstrapped and that other coordinators can join. Each coordinator
// has its own blob store.
func newGrowingCluster(t *testing.T, change ...func(*coordinator.Config)) *simCluster {
	t.Helper()
	w := &simCluster{t: t, ids: []string{"c1"}}
	w.configure = func(c *coordinator.Config) {
		c.Peers, c.Join = nil, []string{w.addrs[0]}
		if c.ID == "c1" {
			c.Peers, c.Join = []consensus.Peer{{ID: "c1", Addr: "c1"}}, nil
		}
		own, err := lake.OpenDirStore(filepath.Join(c.DataDir, "blobs"))
		if err != nil {
			t.Fatal(err)
		}
		c.Blobs, c.Own = nil, own
		for _, f := range change {
			f(c)
		}
	}
	return startSimCluster(w, seedtest.Seed(t))
}

// withGrowingCluster runs a test in simulated time on a cluster from newGrowingCluster, once c1 is the leader.
func withGrowingCluster(t *testing.T, test func(t *testing.T, w *simCluster), change ...func(*coordinator.Config)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newGrowingCluster(t, change...)
		defer w.close()
		w.leader()
		test(t, w)
	})
}

// addCoordinator starts a coordinator that joins, and waits until it is a voter.
func (w *simCluster) addCoordinator(id string) {
	w.t.Helper()
	w.ids = append(w.ids, id)
	w.addrs = append(w.addrs, w.net.Host(id).IP+":80")
	w.startCoordinator(id)
	w.awaitVoter(id)
}

// awaitVoter waits until all coordinators know that id is a voter. If the leader is lost before that, the others may be
// unable to elect a new leader. See "Elections" in cluster/DESIGN.md.
func (w *simCluster) awaitVoter(id string) {
	w.t.Helper()
	api := w.client("person")
	w.await(id+" votes", time.Minute, func() bool {
		for _, n := range w.coordinators {
			if !knowsVoter(n, id) {
				return false
			}
		}
		return w.coordinatorsByID(api)[id].Voter
	})
}

func (w *simCluster) coordinatorsByID(api *client.Client) map[string]wire.Coordinator {
	all, _ := api.Coordinators(w.t.Context()) // an error yields an empty map
	found := map[string]wire.Coordinator{}
	for _, c := range all {
		found[c.ID] = c
	}
	return found
}

// stopCoordinator stops a coordinator. With wipe it also deletes its data.
func (w *simCluster) stopCoordinator(id string, wipe bool) {
	w.t.Helper()
	if err := w.coordinators[id].Close(); err != nil {
		w.t.Fatal(err)
	}
	delete(w.coordinators, id)
	w.net.Host(id).CloseRaft()
	if wipe {
		if err := os.RemoveAll(filepath.Join(w.dir, id)); err != nil {
			w.t.Fatal(err)
		}
	}
}

// hasBlob reports whether a coordinator's local store has a blob with the given content.
func (w *simCluster) hasBlob(id, text string) bool {
	hash := lake.Hash([]byte(text))
	_, err := os.Stat(filepath.Join(w.dir, id, "blobs", hash[:2], hash))
	return err == nil
}

// awaitRefusal waits until the cluster rejects a coordinator, and returns the reason.
func (w *simCluster) awaitRefusal(id string) string {
	w.t.Helper()
	select {
	case err := <-w.coordinators[id].Refused():
		w.stopCoordinator(id, false)
		return err.Error()
	case <-time.After(time.Minute):
		w.t.Fatalf("%s was not refused", id)
		return ""
	}
}

func TestSimulatedJoin_GrowsToThreeCoordinatorsWithoutDataLoss(t *testing.T) {
	t.Parallel()
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		w.startWorker("w1")
		api := w.client("person")
		blobs := api.Blobs(lake.ErrNotFound)
		held := map[string][]byte{}
		put := func(text string) {
			t.Helper()
			hash, _, err := blobs.Put(t.Context(), strings.NewReader(text))
			if err != nil {
				t.Fatal(err)
			}
			held[hash] = []byte(text)
		}
		put("of one")
		before, err := api.Submit(t.Context(), graphJob("before"))
		if err != nil {
			t.Fatal(err)
		}
		w.addCoordinator("c2")
		put("of two")
		w.addCoordinator("c3")
		put("of three")
		w.awaitEqualStates()

		w.stopCoordinator("c1", false)
		api = w.client("person")
		blobs = api.Blobs(lake.ErrNotFound)
		w.await("the job under another leader", time.Minute, func() bool { return w.status(api, before.ID).Status == wire.Done })
		for hash, text := range held {
			if got, err := lake.Read(t.Context(), blobs, hash); err != nil || !bytes.Equal(got, text) {
				t.Errorf("blob %q: %q, %v", text, got, err)
			}
		}
		put("of two again")

		w.startCoordinator("c1") // c1 has no Join addresses, so it uses the addresses that it has stored
		w.awaitVoter("c1")
		w.awaitEqualStates()
		w.await("what c1 missed", time.Minute, func() bool { return w.hasBlob("c1", "of two again") })
	})
}

func TestSimulatedJoin_ReplacesLostCoordinator(t *testing.T) {
	t.Parallel()
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		w.addCoordinator("c2")
		w.addCoordinator("c3")
		api := w.client("person")
		if code := code(api.RemoveCoordinator(t.Context(), w.leader())); code != wire.CodeConflict {
			t.Errorf("the leader is removed: %q", code)
		}
		if code := code(api.RemoveCoordinator(t.Context(), "c9")); code != wire.CodeNotFound {
			t.Errorf("nobody is removed: %q", code)
		}

		if _, _, err := api.Blobs().Put(t.Context(), strings.NewReader("old")); err != nil {
			t.Fatal(err)
		}
		w.stopCoordinator("c3", true) // c3 loses its disk, and must be a non-voter until it has caught up
		q := wire.JoinRequest{ID: "c3", HTTP: w.addrs[2], Raft: "c3", Level: wire.FeatureLevel}
		if r, err := api.JoinCluster(t.Context(), q); err != nil || r.Voter || w.coordinatorsByID(api)["c3"].Voter {
			t.Errorf("without a log: %+v, %v", r, err)
		}
		w.startCoordinator("c3")
		w.awaitVoter("c3")
		if !w.hasBlob("c3", "old") {
			t.Error("it votes without the blobs")
		}
		w.awaitEqualStates()

		w.stopCoordinator("c3", false)
		w.await("c3 is missed", time.Minute, func() bool { return !w.coordinatorsByID(api)["c3"].Alive })
		if err := api.RemoveCoordinator(t.Context(), "c2"); code(err) != wire.CodeConflict || !strings.Contains(err.Error(), "only 1 of 2") {
			t.Errorf("the quorum is removed: %v", err)
		}
		if err := api.RemoveCoordinator(t.Context(), "c3"); err != nil {
			t.Fatal(err)
		}
		w.addCoordinator("c4")
		if got := w.coordinatorsByID(api); len(got) != 3 || !got["c4"].Voter {
			t.Errorf("coordinators %+v", got)
		}
		w.startCoordinator("c3")
		if got := w.awaitRefusal("c3"); !strings.Contains(got, "was removed") {
			t.Errorf("c3 comes back: %s", got)
		}
		w.awaitEqualStates()
	})
}

func TestSimulatedJoin_RejectsInvalidAndForeignCoordinators(t *testing.T) {
	t.Parallel()
	skipInLightRace(t)
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		w.addCoordinator("c2")
		api := w.client("person")
		join := func(q wire.JoinRequest) error {
			_, err := api.JoinCluster(t.Context(), q)
			return err
		}
		c2 := w.coordinatorsByID(api)["c2"]
		fresh := wire.JoinRequest{ID: "c3", HTTP: "10.9.9.9:80", Raft: "c3", Level: wire.FeatureLevel}
		for want, change := range map[string]func(q *wire.JoinRequest){
			"coordinator c2 is already running at " + c2.HTTP: func(q *wire.JoinRequest) { q.ID = "c2" },
			"use a newer binary":                              func(q *wire.JoinRequest) { q.Level = 0 },
			"belongs to another cluster":                      func(q *wire.JoinRequest) { q.Cluster = "strange" },
			"needs an id":                                     func(q *wire.JoinRequest) { q.ID = "" },
		} {
			q := fresh
			change(&q)
			if err := join(q); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
		if got := w.coordinatorsByID(api); len(got) != 2 {
			t.Errorf("coordinators %+v", got)
		}

		// A coordinator that leads its own cluster is rejected, and keeps running in its own cluster.
		w.ids, w.addrs = append(w.ids, "c5"), append(w.addrs, w.net.Host("c5").IP+":80")
		configure := w.configure
		w.configure = func(c *coordinator.Config) {
			configure(c)
			c.Peers, c.Join = []consensus.Peer{{ID: "c5", Addr: "c5"}}, nil
		}
		w.startCoordinator("c5")
		w.await("c5 leads itself", time.Minute, func() bool { return len(w.coordinators["c5"].State().Read().Keys(nil)) == 1 })
		w.stopCoordinator("c5", false)
		w.configure = configure
		w.startCoordinator("c5")
		sleep(time.Minute)
		select {
		case err := <-w.coordinators["c5"].Refused():
			t.Errorf("a stranger ends c5: %v", err)
		default:
		}
		if !w.coordinators["c5"].IsLeader() || len(w.coordinators["c5"].State().Read().Keys(nil)) != 1 {
			t.Error("c5 has left its own cluster")
		}
	})
}

// A minority of the coordinators cannot acknowledge a blob, and the error explains why.
func TestSimulatedBlobUpload_FailsWithoutQuorum(t *testing.T) {
	t.Parallel()
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		w.addCoordinator("c2")
		w.addCoordinator("c3")
		w.net.Cut("c1", "c3")
		w.net.Cut("c2", "c3")
		put := func(text, at string) error {
			_, _, err := w.clientOf("person", at).Blobs().Put(t.Context(), strings.NewReader(text))
			return err
		}
		err := put("few", w.addrs[2])
		if code(err) != wire.CodeNoLeader || !strings.Contains(err.Error(), "is stored on 1 of 3 coordinators, but 2 are required: ") {
			t.Errorf("the minority says %v", err)
		}
		if err := put("many", w.addrs[0]); err != nil {
			t.Errorf("the majority says %v", err)
		}
		w.net.Heal("c3")
		w.await("c3 has what it missed", time.Minute, func() bool { return w.hasBlob("c3", "many") })
		w.await("the others have what c3 alone had", time.Minute, func() bool { return w.hasBlob("c1", "few") && w.hasBlob("c2", "few") })
	})
}

// A forwarded request does not hang if the leader is silently partitioned. The next leader serves it.
func TestSimulatedForwarding_FailsOverFromPartitionedLeader(t *testing.T) {
	t.Parallel()
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		w.addCoordinator("c2")
		w.addCoordinator("c3")
		old := w.leader()
		follower := w.addrs[(slices.Index(w.ids, old)+1)%3]
		w.net.Mute(old, "c1")
		w.net.Mute(old, "c2")
		w.net.Mute(old, "c3")
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		api, start := w.clientOf("person", follower), time.Now()
		w.await("an answer", time.Minute, func() bool {
			_, err := api.Submit(ctx, graphJob("through"))
			return err == nil
		})
		t.Logf("answered after %v", time.Since(start))
		w.net.Heal(old)
		w.awaitEqualStates()
	})
}

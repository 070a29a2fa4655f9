package systemtest

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert/notify"
	"cohort/dataplane/lake"
	"cohort/dataplane/stream"
)

func (w *simCluster) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// removeLostCoordinator destroys a follower, and removes it from the cluster.
func (w *simCluster) removeLostCoordinator(id string) {
	w.t.Helper()
	w.stopCoordinator(id, true)
	w.check(w.client("person").RemoveCoordinator(w.t.Context(), id))
}

// rejoin starts a coordinator with a changed configuration. It does not bootstrap a cluster.
func (w *simCluster) rejoin(id string, change func(*coordinator.Config)) {
	w.t.Helper()
	config := w.coordinatorConfig(id)
	config.Peers = nil
	change(&config)
	node, err := coordinator.Start(w.t.Context(), config)
	w.check(err)
	w.coordinators[id] = node
}

// restartUnchanged restarts c3 with its usual configuration.
func (c *observedCluster) restartUnchanged() {
	c.stopCoordinator("c3", false)
	c.rejoin("c3", func(*coordinator.Config) {})
}

// stallJoin gives c3 an empty disk, and a blob store of its own. The others share a store, so they offer no blobs to copy.
func (c *observedCluster) stallJoin() (end func()) {
	c.stopCoordinator("c3", true)
	c.rejoin("c3", func(config *coordinator.Config) {
		own, err := lake.OpenDirStore(filepath.Join(config.DataDir, "blobs"))
		c.check(err)
		config.Blobs = nil
		config.Own = own
	})
	return c.restartUnchanged
}

// breakJobLogs gives c3 a stream server that cannot write. A working server cannot run in simulated time, so the tests of package
// stream cover its recovery.
func (c *observedCluster) breakJobLogs() (end func()) {
	dir := filepath.Join(c.t.TempDir(), "stream")
	server, err := stream.NewServer(stream.ServerConfig{Name: "c3", Dir: dir, Logger: c.log})
	c.check(err)
	c.check(os.RemoveAll(dir))
	c.check(os.WriteFile(dir, nil, 0o600))
	c.stopCoordinator("c3", false)
	c.rejoin("c3", func(config *coordinator.Config) { config.Stream = server })
	return c.restartUnchanged
}

func TestGrowingCluster_RaisesNoAlert(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		box := &recordingReceiver{}
		w := newGrowingCluster(t, func(c *coordinator.Config) {
			c.Rules = jobfile.DefaultAlertRules()
			c.Receivers = []notify.Named{{Receiver: box, Name: "box"}}
		})
		defer w.close()
		w.leader()
		w.startWorker("w1")
		for _, id := range coordinatorIDs[1:] {
			w.addCoordinator(id)
			sleep(3 * time.Minute)
		}
		if got := box.all(); len(got) > 0 {
			t.Errorf("notices = %q, want none", got)
		}
	})
}

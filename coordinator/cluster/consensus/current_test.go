package consensus

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// Garbage collection trusts a current state, and would delete every blob that only the unapplied entries reference.
func TestIsCurrent_IsFalseUntilRestartedLeaderHasReplayedItsLog(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	first, _ := overTCP(t, "c1", dir, true)
	level(t, first, wire.FeatureLevel)
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	disk := &stallingDisk{stalls: make(chan chan struct{}, 1)}
	resume := disk.stallNextWrite() // the first entry of the new term, whose commit starts the replay
	defer resume()
	again, _ := overTCP(t, "c1", dir, false, func(c *Config) {
		c.WrapStores = func(l raft.LogStore, s raft.StableStore, p raft.SnapshotStore) (raft.LogStore, raft.StableStore, raft.SnapshotStore) {
			disk.LogStore = l
			return disk, s, p
		}
	})
	poll.Until(t, "c1 leads", again.IsLeader)
	if again.IsCurrent(time.Minute) {
		t.Error("the leader is current before it has replayed its log")
	}
	resume()
	poll.Until(t, "a current state", func() bool { return again.IsCurrent(time.Minute) })
	if got := again.state.Read().Level(); got != wire.FeatureLevel {
		t.Errorf("feature level = %d, want %d", got, wire.FeatureLevel)
	}
}

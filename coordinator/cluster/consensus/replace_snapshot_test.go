package consensus

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"cohort/coordinator/cluster/simnet"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// snapshotCorruptions lists ways to corrupt the snapshot in a directory.
var snapshotCorruptions = map[string]func(dir string) error{
	"truncated content": func(dir string) error { return os.Truncate(filepath.Join(dir, "state.bin"), 10) },
	"empty metadata":    func(dir string) error { return os.Truncate(filepath.Join(dir, metaFile), 0) },
	"deleted directory": os.RemoveAll,
	"wrong index": func(dir string) error {
		path := filepath.Join(dir, metaFile)
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return os.WriteFile(path, bytes.Replace(text, []byte(`"Index":`), []byte(`"Index":9`), 1), 0o600)
	},
}

// diskCluster starts members with on-disk logs on a simulated network. It must be used in a synctest bubble.
type diskCluster struct {
	t       *testing.T
	network *simnet.Network
	dir     string
}

func newDiskCluster(t *testing.T) diskCluster {
	t.Helper()
	return diskCluster{t, simnet.New(1), t.TempDir()}
}

// start starts or restarts a member. The member c1 bootstraps the cluster.
func (c diskCluster) start(id string) (*Node, Peer) {
	c.t.Helper()
	log := slog.New(slog.DiscardHandler)
	host := c.network.Host(id)
	l := host.Listen(7000)
	self := Peer{id, l.Addr().String()}
	transport, err := NewTransportOver(l, self.Addr, host.Dial, log)
	if err != nil {
		c.t.Fatal(err)
	}
	config := Config{ID: id, Dir: filepath.Join(c.dir, id), Transport: transport, Timings: DefaultTimings(), State: state.New(), Logger: log}
	if id == "c1" {
		config.Bootstrap = []Peer{self}
	}
	n, err := Open(config)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { c.must(n.Close()) })
	return n, self
}

func (c diskCluster) startLeader() *Node {
	c.t.Helper()
	n, _ := c.start("c1")
	poll.Until(c.t, "c1 leads", n.IsLeader)
	level(c.t, n, wire.FeatureLevel)
	return n
}

func (c diskCluster) join(leader *Node, id string, voter bool) *Node {
	c.t.Helper()
	n, peer := c.start(id)
	c.must(n.Enter(leader.Cluster()))
	c.must(leader.Admit(c.t.Context(), Member{peer, voter}))
	return n
}

// compact commits three silences and removes their log entries. It returns the directory of the snapshot.
func (c diskCluster) compact(n *Node) string {
	c.t.Helper()
	for k := range 3 {
		silence(c.t, n, fmt.Sprint(k))
	}
	_, index := n.LogIndexes()
	c.must(n.Compact(c.t.Context(), index))
	return filepath.Join(n.dir, snapshotDir, n.snapshots.newestMeta().ID)
}

// awaitReplacement waits until the follower has the silences of compact and the leader has removed the snapshot.
func (c diskCluster) awaitReplacement(leader, follower *Node, snapshot string) {
	c.t.Helper()
	poll.Until(c.t, "the follower catches up", func() bool { return len(follower.state.Read().Silences(nil)) == 3 })
	poll.Until(c.t, "the corrupt snapshot is removed", func() bool {
		_, err := os.Stat(snapshot)
		return errors.Is(err, fs.ErrNotExist)
	})
	if got, last := follower.Stats().Snapshot, leader.Stats().Last; got > last {
		c.t.Errorf("the follower's snapshot ends at entry %d, want at most %d", got, last)
	}
	if leader.LastCorruptSnapshot().IsZero() {
		c.t.Error("the leader does not report the corrupt snapshot")
	}
}

func (c diskCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// The only entry after the snapshot is the membership change.
func TestReplaceSnapshot_LetsAMemberJoin(t *testing.T) {
	t.Parallel()
	for name, corrupt := range snapshotCorruptions {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := newDiskCluster(t)
				leader := c.startLeader()
				snapshot := c.compact(leader)
				c.must(corrupt(snapshot))
				c.awaitReplacement(leader, c.join(leader, "c2", false), snapshot)
			})
		})
	}
}

// The leader can commit nothing until the follower has the snapshot. A restarted leader has not applied any entry.
func TestReplaceSnapshot_NeedsNoQuorum(t *testing.T) {
	t.Parallel()
	for _, restart := range []bool{false, true} {
		t.Run(fmt.Sprint("restart=", restart), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := newDiskCluster(t)
				leader := c.startLeader()
				lost := c.join(leader, "c2", true)
				c.must(c.join(leader, "c3", true).Close())
				snapshot := c.compact(leader)
				c.must(lost.Close())
				poll.Until(t, "c1 steps down", func() bool { return !leader.IsLeader() })
				if restart {
					c.must(leader.Close())
					leader, _ = c.start("c1")
				}
				c.must(snapshotCorruptions["truncated content"](snapshot))
				follower, _ := c.start("c3")
				c.awaitReplacement(leader, follower, snapshot)

				c.must(leader.Close())
				leader, _ = c.start("c1")
				if got := len(leader.state.Read().Silences(nil)); got != 3 {
					t.Errorf("got %d silences from the new snapshot, want 3", got)
				}
			})
		})
	}
}

func TestReplaceSnapshot_KeepsAnIntactSnapshot(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newDiskCluster(t)
		leader := c.startLeader()
		c.compact(leader)
		follower := c.join(leader, "c2", false)
		poll.Until(t, "the follower catches up", func() bool { return len(follower.state.Read().Silences(nil)) == 3 })
		if got := leader.LastCorruptSnapshot(); !got.IsZero() {
			t.Errorf("got a corrupt snapshot at %v, want none", got)
		}
	})
}

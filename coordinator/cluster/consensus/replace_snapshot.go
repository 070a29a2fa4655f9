package consensus

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
)

// replaceInterval is the minimum time between two tries to replace a corrupt snapshot. It limits the writes to a disk
// that corrupts every snapshot.
const replaceInterval = 5 * time.Second

// LastCorruptSnapshot returns the last time at which this member's newest snapshot was known to be corrupt or
// unreadable, or the zero time. The member notices the corruption when it has to send the snapshot, and replaces it.
func (n *Node) LastCorruptSnapshot() time.Time {
	if n.snapshots == nil {
		return time.Time{}
	}
	return n.snapshots.lastCorrupt()
}

// replaceCorruptSnapshots replaces each snapshot that Raft fails to open, until the node closes.
func (n *Node) replaceCorruptSnapshots(log *slog.Logger) {
	var pending *corruptSnapshot
	for {
		if pending == nil {
			select {
			case found := <-n.snapshots.failed:
				log.Error("the Raft snapshot is corrupt; taking a new snapshot", "snapshot", found.ID, "error", found.cause)
				pending = &found
			case <-n.stopped:
				return
			}
		}
		if err := n.replaceSnapshot(pending.SnapshotMeta); err != nil {
			log.Error("the corrupt Raft snapshot was not replaced; retrying", "snapshot", pending.ID, "error", err)
		} else {
			n.snapshots.noteReplaced()
			pending = nil
		}
		select {
		case <-time.After(replaceInterval):
		case <-n.stopped:
			return
		}
	}
}

// replaceSnapshot takes a new snapshot and then removes the corrupt snapshot. It commits nothing, because the quorum
// may depend on the member that waits for the snapshot.
func (n *Node) replaceSnapshot(corrupt raft.SnapshotMeta) error {
	n.compacting.Lock()
	defer n.compacting.Unlock()
	// Raft refuses to take a snapshot if it has applied nothing since startup. A refusal thus proves that the values
	// read before it are those of the snapshot that was loaded at startup.
	loadedIndex := n.snapshotIndex()
	loaded := snapshot{view: n.state.Read(), replay: &n.fsm.replay}
	err := n.takeSnapshot()
	if errors.Is(err, raft.ErrNothingNewToSnapshot) && loadedIndex == corrupt.Index {
		err = n.storeSnapshot(corrupt, loaded)
	}
	if err != nil {
		return fmt.Errorf("take a snapshot: %w", err)
	}
	if n.snapshots.newestMeta().ID == corrupt.ID {
		return fmt.Errorf("cannot replace the corrupt snapshot: no other snapshot includes Raft log entry %d", corrupt.Index)
	}
	return os.RemoveAll(filepath.Join(n.dir, snapshotDir, corrupt.ID))
}

// storeSnapshot stores content as a new snapshot with the index, the term and the members of meta.
func (n *Node) storeSnapshot(meta raft.SnapshotMeta, content snapshot) error {
	sink, err := n.snapshots.Create(meta.Version, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, n.replication)
	if err != nil {
		return err
	}
	return content.Persist(sink)
}

package consensus

import (
	"context"
	"io"
	"time"

	"github.com/hashicorp/raft"
)

// restoreTimeout bounds how long the leader may take to store a snapshot and to load it.
const restoreTimeout = 30 * time.Minute

// Restore replaces the state on all members by a snapshot of size bytes. Index is where the
// snapshot was taken in the log of the cluster that it comes from. Only the leader can do this.
//
// Restore calls check once all committed commands are applied, and returns its error without a
// change if there is one. No command is committed between check and the new state. Raft ends
// the process if it cannot load the snapshot, so the caller must have read all of it before.
func (n *Node) Restore(ctx context.Context, snapshot io.Reader, index uint64, size int64, check func() error) error {
	n.proposing.Lock()
	defer n.proposing.Unlock()
	n.restoring.Store(true)
	defer n.restoring.Store(false)
	if err := n.Barrier(ctx); err != nil {
		return err
	}
	if err := check(); err != nil {
		return err
	}
	meta := &raft.SnapshotMeta{Version: raft.SnapshotVersionMax, Index: index, Size: size}
	return translateRaftError(n.raft.Restore(meta, snapshot, restoreTimeout))
}

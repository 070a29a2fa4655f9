package consensus

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/raft"
)

// keyCompacted is the stable store's key for the index that was passed to the last successful Compact.
const keyCompacted = "compacted"

// Compact removes every trace of the commands before the given index from this member's disk: their log entries, older
// snapshots, and the remains of deleted entries in the log file. The index must already be applied. Followers that lack
// the removed entries receive a snapshot. New commands are blocked only while the rest of the log is copied.
//
// The entry at the index and all later entries are kept. Raft needs them for its consistency check, which reads the
// last entry that two members have in common.
func (n *Node) Compact(ctx context.Context, before uint64) error {
	n.compacting.Lock()
	defer n.compacting.Unlock()
	if n.snapshotIndex() < before {
		if err := n.await(ctx, func() raft.Future { return n.raft.Snapshot() }); err != nil {
			return fmt.Errorf("take a snapshot: %w", err)
		}
	}
	if at := n.snapshotIndex(); at < before {
		return fmt.Errorf("take a snapshot: the latest snapshot ends at Raft log entry %d, but must include entry %d", at, before)
	}
	first, err := n.logs.FirstIndex()
	if err == nil && first != 0 && first < before {
		err = n.logs.DeleteRange(first, before-1)
	}
	if err != nil {
		return fmt.Errorf("delete log entries before %d: %w", before, err)
	}
	if n.file != nil {
		if err := errors.Join(removeSnapshots(n.dir, before), n.file.rewrite()); err != nil {
			return err
		}
	}
	return n.cluster.stable.SetUint64([]byte(keyCompacted), before)
}

// Compacted returns the index that was passed to the last successful Compact in this member's directory, or 0 if there
// was none.
func (n *Node) Compacted() uint64 {
	index, _ := n.cluster.stable.GetUint64([]byte(keyCompacted)) // an error means that the key was never set
	return index
}

const (
	snapshotDir = "snapshots"
	unfinished  = ".tmp" // name suffix of a snapshot that is being written
)

// removeSnapshots removes the snapshots in dir that were taken before the given index. This includes snapshots that a
// killed process removed only in part, which the snapshot store does not list.
func removeSnapshots(dir string, before uint64) error {
	return removeSnapshotDirs(dir, func(name string) bool {
		index, ok := indexOfSnapshot(name)
		return ok && index < before
	})
}

// removeUnfinished removes the partial snapshots and log copies that a killed process left behind. It must be called
// before Raft starts.
func removeUnfinished(dir string) error {
	return errors.Join(
		os.RemoveAll(filepath.Join(dir, logFile+newSuffix)),
		removeSnapshotDirs(dir, func(name string) bool { return strings.HasSuffix(name, unfinished) }),
	)
}

func removeSnapshotDirs(dir string, remove func(name string) bool) error {
	all, err := os.ReadDir(filepath.Join(dir, snapshotDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, entry := range all {
		if entry.IsDir() && remove(entry.Name()) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, snapshotDir, entry.Name())))
		}
	}
	if err != nil {
		return fmt.Errorf("remove old snapshots: %w", err)
	}
	return nil
}

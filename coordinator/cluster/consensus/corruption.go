package consensus

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"cohort/coordinator/cluster/boltsum"
	"cohort/dataplane/atrest"
	"cohort/dataplane/storage/durable"
)

// ErrCorrupt is wrapped by errors that report a corrupt log or snapshot. See Reset.
var ErrCorrupt = boltsum.ErrCorrupt

// Corrupt returns a channel that receives an error when the running member reads a corrupt entry. The caller must then close the
// member. The next Open fails with ErrCorrupt.
func (n *Node) Corrupt() <-chan error {
	if n.file == nil {
		return nil
	}
	return n.file.corrupt
}

// checkStores checks that the newest intact snapshot and the entries after it cover everything that the member has
// stored. If they do, it removes the corrupt snapshots, which are not needed.
func checkStores(log *store, snapshots *encryptedSnapshots) error {
	found, err := snapshots.survey()
	if err != nil {
		return err
	}
	last, err := log.LastIndex()
	if err != nil {
		return err
	}
	for index := found.intactThrough + 1; index <= max(last, found.corruptThrough); index++ {
		err := log.GetLog(index, &raft.Log{})
		switch {
		case errors.Is(err, raft.ErrLogNotFound) && index <= found.corruptThrough:
			return found.corruption
		case errors.Is(err, raft.ErrLogNotFound):
			return fmt.Errorf("%s: %w: log entry %d is missing", log.path, ErrCorrupt, index)
		case err != nil:
			return fmt.Errorf("%s: %w", log.path, err)
		}
	}
	for _, id := range found.corrupt {
		err = errors.Join(err, os.RemoveAll(filepath.Join(snapshots.dir, id)))
	}
	return err
}

// Reset replaces the log and the snapshots in dir with an empty log for the named cluster. The member forgets its votes
// and acknowledgments, so the cluster must already have committed the member's demotion to a non-voter. index is the
// last index of the cluster's log. The member does not vote until its log reaches that index; see WithholdVote.
//
// After a crash, either the reset is complete or Open still reports corruption.
func Reset(dir string, keys *atrest.Keyring, cluster string, index uint64) error {
	err := writeEmptyLog(dir, keys, func(empty *store) error {
		err := errors.Join(
			empty.Set([]byte(keyCluster), []byte(cluster)), empty.SetUint64([]byte(keyRejoined), index),
			empty.SetUint64([]byte(keyTerm), 1), // a member with a term never bootstraps a cluster
		)
		if err != nil {
			return err
		}
		return errors.Join(os.RemoveAll(filepath.Join(dir, snapshotDir)), durable.SyncDir(dir))
	})
	if err != nil {
		return fmt.Errorf("reset %s: %w", dir, err)
	}
	return nil
}

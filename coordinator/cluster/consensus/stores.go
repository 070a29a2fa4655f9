package consensus

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/hashicorp/raft"

	"cohort/dataplane/storage/durable"
)

const (
	// logFile holds the log and Raft's stable store values.
	logFile = "log.db"
	// keepSnapshots is how many snapshots stay on disk.
	keepSnapshots = 2
	// cachedEntries is how many of the newest log entries are cached in memory for sending to the followers.
	cachedEntries = 512
)

// stores holds one member's Raft stores.
type stores struct {
	logs      raft.LogStore
	stable    raft.StableStore
	snapshots raft.SnapshotStore
	file      *store // the file that holds the log and the stable store; nil for in-memory stores
}

func openStores(c Config) (stores, error) {
	if c.Dir == "" {
		mem := raft.NewInmemStore()
		return stores{mem, mem, raft.NewInmemSnapshotStore(), nil}, nil
	}
	if err := durable.MakeDir(filepath.Join(c.Dir, snapshotDir)); err != nil {
		return stores{}, fmt.Errorf("create Raft directory: %w", err)
	}
	log, err := openStore(filepath.Join(c.Dir, logFile), c.Keys)
	if err != nil {
		return stores{}, err
	}
	snaps, err := openSnapshots(c)
	if err == nil {
		err = errors.Join(durable.SyncDir(c.Dir), checkStores(log, snaps)) // sync the directory, because the log file may be new
	}
	if err != nil {
		return stores{}, errors.Join(err, log.Close())
	}
	cache, err := raft.NewLogCache(cachedEntries, log)
	if err != nil {
		return stores{}, errors.Join(fmt.Errorf("cache raft log: %w", err), log.Close())
	}
	return stores{cache, log, snaps, log}, nil
}

// prepareStores verifies and opens the stores of a member that is about to start. If encryption is enabled, it encrypts
// any unencrypted data.
func prepareStores(c Config) (stores, error) {
	if c.Dir != "" {
		err := verifyLog(c.Dir, c.Used)
		if errors.Is(err, errNoLog) {
			err = writeEmptyLog(c.Dir, c.Keys, nil)
		}
		if err := errors.Join(err, removeUnfinished(c.Dir)); err != nil {
			return stores{}, err
		}
		if err := encryptLog(filepath.Join(c.Dir, logFile), c.Keys); err != nil {
			return stores{}, err
		}
	}
	s, err := openStores(c)
	if err != nil {
		return s, err
	}
	if files, ok := s.snapshots.(*encryptedSnapshots); ok && c.Keys != nil {
		if err := files.encryptOld(c.Transport, c.Logger); err != nil {
			return s, errors.Join(err, s.file.Close())
		}
	}
	if c.WrapStores != nil {
		s.logs, s.stable, s.snapshots = c.WrapStores(s.logs, s.stable, s.snapshots)
	}
	return s, nil
}

// bootstrapCluster writes a new cluster's configuration, and then its first term. The library uses the opposite order. A crash between
// its writes would leave a term without a log, which looks like a member that waits for its cluster (see Reset).
func (s stores) bootstrapCluster(conf *raft.Config, transport raft.Transport, peers []Peer) error {
	if err := raft.BootstrapCluster(conf, s.logs, raft.NewInmemStore(), s.snapshots, transport, votersOf(peers)); err != nil {
		return err
	}
	return s.stable.SetUint64([]byte(keyTerm), 1)
}

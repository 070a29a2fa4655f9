package consensus

import (
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// watchedSnapshots is a snapshot store that notices when Raft cannot open the newest snapshot. A leader would otherwise
// try to send that snapshot for ever.
type watchedSnapshots struct {
	raft.SnapshotStore
	failed chan corruptSnapshot // receives the snapshot whenever corrupt becomes true

	mu       sync.Mutex         // guards the fields below
	newest   *raft.SnapshotMeta // nil if there is no snapshot
	corrupt  bool               // a corrupt snapshot has not been replaced yet
	replaced time.Time          // when a corrupt snapshot was last replaced
}

// corruptSnapshot is a snapshot that cannot be opened.
type corruptSnapshot struct {
	raft.SnapshotMeta
	cause error
}

// watchSnapshots wraps a store whose snapshots have just been verified.
func watchSnapshots(store raft.SnapshotStore) (*watchedSnapshots, error) {
	all, err := store.List()
	if err != nil {
		return nil, fmt.Errorf("list snapshots: %w", err)
	}
	s := &watchedSnapshots{SnapshotStore: store, failed: make(chan corruptSnapshot, 1)}
	if len(all) > 0 {
		s.newest = all[0]
	}
	return s, nil
}

// List implements raft.SnapshotStore. The newest snapshot is listed first even if its files are corrupt or missing, so
// that Raft tries to open it. The file store would omit it, and Raft would keep sending an older snapshot that the log
// no longer continues.
func (s *watchedSnapshots) List() ([]*raft.SnapshotMeta, error) {
	all, err := s.SnapshotStore.List()
	newest := s.newestMeta()
	if err != nil || newest == nil {
		return all, err
	}
	all = slices.DeleteFunc(all, func(m *raft.SnapshotMeta) bool { return m.ID == newest.ID })
	return slices.Insert(all, 0, newest), nil
}

func (s *watchedSnapshots) newestMeta() *raft.SnapshotMeta {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.newest
}

// Create implements raft.SnapshotStore.
func (s *watchedSnapshots) Create(
	version raft.SnapshotVersion, index, term uint64, members raft.Configuration, membersIndex uint64, transport raft.Transport,
) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(version, index, term, members, membersIndex, transport)
	if err != nil {
		return nil, err
	}
	meta := &raft.SnapshotMeta{Version: version, ID: sink.ID(), Index: index, Term: term, Configuration: members, ConfigurationIndex: membersIndex}
	stored := func() error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.newest == nil || index >= s.newest.Index {
			s.newest = meta
		}
		return nil
	}
	return &notifyingSink{SnapshotSink: sink, stored: stored}, nil
}

// Open implements raft.SnapshotStore.
func (s *watchedSnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, content, err := s.SnapshotStore.Open(id)
	if err != nil {
		s.noteFailure(id, err)
	}
	return meta, content, err
}

// noteFailure records that a snapshot cannot be opened. It ignores older snapshots, which may just have been evicted.
func (s *watchedSnapshots) noteFailure(id string, cause error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.corrupt || s.newest == nil || s.newest.ID != id {
		return
	}
	s.corrupt = true
	s.failed <- corruptSnapshot{*s.newest, cause} // never blocks: the previous snapshot was received before noteReplaced
}

// noteReplaced records that the snapshot from the failed channel has been replaced.
func (s *watchedSnapshots) noteReplaced() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.corrupt = false
	s.replaced = time.Now()
}

// lastCorrupt returns the last time at which the newest snapshot was known to be corrupt, or the zero time.
func (s *watchedSnapshots) lastCorrupt() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.corrupt {
		return time.Now()
	}
	return s.replaced
}

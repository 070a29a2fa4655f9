package consensus

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"cohort/coordinator/cluster/state"
)

// fsm applies committed log entries to the state. Raft calls Apply, Snapshot and Restore from one goroutine, so a slow
// call blocks all commands. Snapshot is cheap, because views are copy-on-write. Raft calls Persist from another
// goroutine while it applies further entries.
type fsm struct {
	state   *state.Store
	applied atomic.Uint64 // index of the last command for which Apply has finished
	replay  replay
	hashes  stateHashes
}

var _ raft.ConfigurationStore = (*fsm)(nil)

// Apply applies a command and returns its wire.Outcome. It panics if an entry cannot be decoded. The log is corrupt in
// that case, and skipping the entry would make this replica diverge.
func (f *fsm) Apply(l *raft.Log) any {
	start := time.Now()
	defer func() { f.replay.applying.Add(int64(time.Since(start))) }()
	env, err := state.Decode(l.Data)
	if err != nil {
		panic(fmt.Sprintf("consensus: log entry %d: %v", l.Index, err))
	}
	defer f.applied.Store(l.Index)
	out := f.state.Apply(l.Index, env)
	f.hashes.noteApplied(l.AppendedAt, f.state)
	return out
}

// StoreConfiguration makes Raft count a membership change as applied. Otherwise Raft would refuse to take a snapshot
// between that change and the next command, which is when a new member needs a snapshot.
func (*fsm) StoreConfiguration(uint64, raft.Configuration) {}

func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	return snapshot{f.state.Read(), &f.replay, f.replay.applying.Load()}, nil
}

func (f *fsm) Restore(r io.ReadCloser) error {
	defer r.Close() //nolint:errcheck // read only
	start := time.Now()
	err := f.state.Restore(r)
	f.replay.saving.Store(int64(time.Since(start)))
	f.replay.applying.Store(0)
	return err
}

type snapshot struct {
	view     *state.View
	replay   *replay
	applying int64 // value of replay.applying when the view was taken
}

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	start := time.Now()
	if _, err := s.view.WriteTo(sink); err != nil {
		return fmt.Errorf("write snapshot: %w", cancelSink(sink, err))
	}
	if err := sink.Close(); err != nil {
		return err
	}
	s.replay.saving.Store(int64(time.Since(start)))
	s.replay.applying.Add(-s.applying)
	return nil
}

// cancelSink deletes an incomplete snapshot. It returns err, joined with the error of the
// deletion if that fails.
func cancelSink(sink raft.SnapshotSink, err error) error {
	if c := sink.Cancel(); c != nil {
		return fmt.Errorf("%w; cancel: %w", err, c)
	}
	return err
}

func (snapshot) Release() {}

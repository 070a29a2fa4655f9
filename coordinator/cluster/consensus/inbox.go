package consensus

import (
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// position identifies an entry of the log.
type position struct{ index, term uint64 }

// inbox passes the requests of other members to Raft. With installingSnapshots, it keeps a follower's uncommitted entries
// from doing harm after the follower has installed a snapshot (hashicorp/raft#697).
type inbox struct {
	requests chan raft.RPC
	snapshot atomic.Pointer[position] // where the newest snapshot ends; nil: there is none
}

// run forwards requests until stop is closed.
func (in *inbox) run(from <-chan raft.RPC, stop <-chan struct{}) {
	for {
		select {
		case rpc := <-from:
			if r, ok := rpc.Command.(*raft.AppendEntriesRequest); ok {
				rpc.Command = in.correct(*r)
			}
			select {
			case in.requests <- rpc:
			case <-stop:
				return
			}
		case <-stop:
			return
		}
	}
}

// correct returns a request that makes hashicorp/raft behave as the Raft paper specifies.
func (in *inbox) correct(r raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	// Raft would commit up to its own last entry, although the request has not confirmed the entries beyond its end.
	r.LeaderCommitIndex = min(r.LeaderCommitIndex, r.PrevLogEntry+uint64(len(r.Entries)))
	// If the log is longer than the snapshot, Raft would look for the previous entry only in the log, and reject the request.
	if s := in.snapshot.Load(); s != nil && *s == (position{r.PrevLogEntry, r.PrevLogTerm}) {
		r.PrevLogEntry, r.PrevLogTerm = 0, 0
	}
	return &r
}

// installingSnapshots is a store that deletes the unconfirmed entries that a new snapshot replaces. Raft would keep them, and
// could later send them to a follower as if they were committed.
type installingSnapshots struct {
	raft.SnapshotStore
	logs    raft.LogStore
	inbox   *inbox
	applied func() uint64 // the entries up to this index are committed
}

// loadNewest handles the newest snapshot at startup. The process may have ended just after it had stored that snapshot.
func (s *installingSnapshots) loadNewest() error {
	all, err := s.List()
	if err != nil || len(all) == 0 {
		return err
	}
	end := position{all[0].Index, all[0].Term}
	s.inbox.snapshot.Store(&end)
	var entry raft.Log
	if s.logs.GetLog(end.index, &entry) == nil && entry.Term != end.term {
		return s.logs.DeleteRange(1, end.index)
	}
	return nil
}

// Create implements raft.SnapshotStore.
func (s *installingSnapshots) Create(
	version raft.SnapshotVersion, index, term uint64, members raft.Configuration, membersIndex uint64, transport raft.Transport,
) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(version, index, term, members, membersIndex, transport)
	if err != nil {
		return nil, err
	}
	return &notifyingSink{SnapshotSink: sink, stored: func() error { return s.install(position{index, term}) }}, nil
}

func (s *installingSnapshots) install(end position) error {
	var entry raft.Log
	if first := s.applied() + 1; first <= end.index && (s.logs.GetLog(end.index, &entry) != nil || entry.Term != end.term) {
		if err := s.logs.DeleteRange(first, end.index); err != nil {
			return err
		}
	}
	s.inbox.snapshot.Store(&end)
	return nil
}

// notifyingSink calls a function once its snapshot is stored.
type notifyingSink struct {
	raft.SnapshotSink
	stored func() error
	closed bool // Raft closes a sink twice
}

func (s *notifyingSink) Close() error {
	if s.closed {
		return nil
	}
	s.closed = true
	if err := s.SnapshotSink.Close(); err != nil {
		return err
	}
	return s.stored()
}

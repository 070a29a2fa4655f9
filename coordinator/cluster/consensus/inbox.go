package consensus

import (
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// position identifies an entry of the log.
type position struct{ index, term uint64 }

// inbox passes other members' requests to Raft. Together with installingSnapshots, it works around hashicorp/raft#697:
// a follower keeps its conflicting uncommitted entries when it installs a snapshot.
type inbox struct {
	requests chan raft.RPC
	snapshot atomic.Pointer[position] // last entry of the newest snapshot; nil if there is no snapshot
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

// correct returns a copy of r that is adjusted so that hashicorp/raft behaves as the Raft paper specifies.
func (in *inbox) correct(r raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	// Limit the commit index to the request's last entry. Otherwise Raft would commit later entries in the follower's
	// log, which the leader has not confirmed.
	r.LeaderCommitIndex = min(r.LeaderCommitIndex, r.PrevLogEntry+uint64(len(r.Entries)))
	// Skip the consistency check if the previous entry is the snapshot's last entry. If the log extends beyond the
	// snapshot, Raft would look for that entry only in the log, and reject the request.
	if s := in.snapshot.Load(); s != nil && *s == (position{r.PrevLogEntry, r.PrevLogTerm}) {
		r.PrevLogEntry = 0
		r.PrevLogTerm = 0
	}
	return &r
}

// installingSnapshots is a snapshot store that deletes the unconfirmed log entries that a new snapshot replaces. Raft
// would keep these entries, and could later send them to a follower as if they were committed.
type installingSnapshots struct {
	raft.SnapshotStore
	logs    raft.LogStore
	inbox   *inbox
	applied func() uint64 // returns an index up to which all entries are committed
}

// loadNewest runs at startup. It records the end of the newest snapshot and deletes the log entries that conflict with
// it. Such entries remain if the process exited just after it had stored the snapshot.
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
	closed bool // makes Close idempotent, because Raft closes a sink twice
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

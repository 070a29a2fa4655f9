package consensus

import (
	"errors"
	"io"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// errAbdicated is returned instead of sending a message from a leader that has abdicated.
var errAbdicated = errors.New("this member has given up the leadership")

// maxBatchBytes limits the total size of the entries in one message. A single entry may be larger. Raft itself limits
// only the number of entries.
const maxBatchBytes = 1 << 20

// fullTransport is a transport with the optional methods that this package needs.
type fullTransport interface {
	raft.Transport
	raft.WithPreVote
	io.Closer
}

// replication is the transport that Raft uses. It records the responses to a leader's messages.
type replication struct {
	fullTransport
	inbox     *inbox
	followers *followers
	lastIndex func() uint64 // returns the index of this member's last entry
	abdicated atomic.Uint64 // the last term in which this member has abdicated
	clock     atomic.Uint64 // a logical clock, which each leadership check advances
}

func newReplication(t fullTransport, timings Timings, lastIndex func() uint64) *replication {
	return &replication{
		fullTransport: t, inbox: &inbox{requests: make(chan raft.RPC)}, lastIndex: lastIndex,
		followers: &followers{absence: timings.Stall(), byID: map[raft.ServerID]*followerState{}},
	}
}

// Consumer returns the requests of other members.
func (t *replication) Consumer() <-chan raft.RPC { return t.inbox.requests }

// AppendEntriesPipeline always fails, because pipelined responses would not be recorded. See also rpcsInFlight.
func (*replication) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// AppendEntries sends a heartbeat or entries. It may shorten r.Entries; Raft then sends the rest in the next message.
func (t *replication) AppendEntries(id raft.ServerID, target raft.ServerAddress, r *raft.AppendEntriesRequest, to *raft.AppendEntriesResponse) error {
	if r.Term <= t.abdicated.Load() {
		return errAbdicated
	}
	// Write to r only if the batch has shrunk. Raft reuses the same request for every heartbeat, and an in-memory
	// receiver may still be reading it.
	if batch := limitBatch(r.Entries); len(batch) < len(r.Entries) {
		r.Entries = batch
	}
	ack := acknowledgment{term: r.Term, sent: t.clock.Load()}
	t.followers.expectResponse(id, r.Term)
	if err := t.fullTransport.AppendEntries(id, target, r, to); err != nil || to.Term != r.Term {
		return err
	}
	if to.Success {
		ack.match = r.PrevLogEntry + uint64(len(r.Entries))
	}
	t.followers.recordResponse(id, ack, to.LastLog, t.lastIndex())
	return nil
}

// InstallSnapshot sends a snapshot.
func (t *replication) InstallSnapshot(
	id raft.ServerID, target raft.ServerAddress, r *raft.InstallSnapshotRequest, to *raft.InstallSnapshotResponse, data io.Reader,
) (err error) {
	t.followers.recordSnapshot(id, r.Term, func() bool {
		err = t.fullTransport.InstallSnapshot(id, target, r, to, data)
		return err == nil && to.Success
	})
	return err
}

func limitBatch(entries []*raft.Log) []*raft.Log {
	size := 0
	for k, e := range entries {
		size += len(e.Data)
		if size > maxBatchBytes && k > 0 {
			return entries[:k]
		}
	}
	return entries
}

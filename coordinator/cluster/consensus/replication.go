package consensus

import (
	"errors"
	"io"
	"sync"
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

// replication is the transport that Raft uses. It records the responses to a leader's messages, because Raft does not expose them.
type replication struct {
	fullTransport
	inbox     *inbox
	abdicated atomic.Uint64 // the last term in which this member has abdicated
	clock     atomic.Uint64 // a logical clock, which each leadership check advances

	mu        sync.Mutex // guards the fields below
	followers map[raft.ServerID]acknowledgment
	changed   chan struct{} // closed on the next response; nil if nobody is waiting
}

// acknowledgment is what a member has acknowledged in a term.
type acknowledgment struct {
	term  uint64
	sent  uint64 // the logical time at which the newest acknowledged message was sent
	match uint64 // index of the last entry that the member is known to have
}

func newReplication(t fullTransport, in *inbox) *replication {
	return &replication{fullTransport: t, inbox: in, followers: map[raft.ServerID]acknowledgment{}}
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
	if err := t.fullTransport.AppendEntries(id, target, r, to); err != nil || to.Term != r.Term {
		return err
	}
	if to.Success {
		ack.match = r.PrevLogEntry + uint64(len(r.Entries))
	}
	t.record(id, ack)
	return nil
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

func (t *replication) record(id raft.ServerID, f acknowledgment) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch old := t.followers[id]; {
	case old.term > f.term:
		return
	case old.term == f.term:
		f.sent = max(f.sent, old.sent)
		f.match = max(f.match, old.match)
	}
	t.followers[id] = f
	if t.changed != nil {
		close(t.changed)
		t.changed = nil
	}
}

// count returns how many of the given members have an acknowledgment in the given term that satisfies the predicate. It
// also returns a channel that is closed on the next response.
func (t *replication) count(ids []string, term uint64, meets func(acknowledgment) bool) (n int, changed <-chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, id := range ids {
		if f := t.followers[raft.ServerID(id)]; f.term == term && meets(f) {
			n++
		}
	}
	if t.changed == nil {
		t.changed = make(chan struct{})
	}
	return n, t.changed
}

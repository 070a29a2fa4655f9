package consensus

import (
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// maxRedundantDelay is the longest time for which a redundant AppendEntries request is delayed; see quiet. A restarted member
// needs such a request to learn the commit index, and the leader notices a restart only if a request fails.
const maxRedundantDelay = 2 * time.Second

// errLeaderReplaced is returned instead of sending a message from a leader that has been replaced.
var errLeaderReplaced = errors.New("another member is the leader")

// quiet suppresses the redundant AppendEntries requests that an idle leader sends every few milliseconds. Raft sends
// them only to propagate the commit index. Separate heartbeats show that the leader is alive.
//
// A redundant request is delayed rather than dropped. The transport cannot fake a response, because Raft treats each
// response as proof that the member still follows this leader. The request is released as soon as a new entry is about
// to be written. This adds no latency, because the round trip takes no longer than the leader's disk write.
type quiet struct {
	stopped <-chan struct{} // closing it ends all waits; if nil, nothing is delayed

	mu      sync.Mutex // guards the fields below
	index   uint64     // index of the newest log entry, which may not be on disk yet; 0 if none was written since startup
	term    uint64     // term of that entry
	members map[raft.ServerID]acknowledged
	changed chan struct{} // closed and replaced on a new entry or a failed request
}

// acknowledged describes the last request without entries that a member acknowledged, not counting heartbeats.
type acknowledged struct {
	at           time.Time
	term         uint64
	last, commit uint64 // the request's PrevLogEntry and LeaderCommitIndex
}

func newQuiet() *quiet {
	return &quiet{members: map[raft.ServerID]acknowledged{}, changed: make(chan struct{})}
}

// hold blocks while a request is redundant and the whole log is committed. In that state, only a new entry can give the
// leader something to send.
func (q *quiet) hold(id raft.ServerID, r *raft.AppendEntriesRequest) error {
	for {
		wait, news, err := q.check(id, r)
		if wait <= 0 || err != nil {
			return err
		}
		timer := time.NewTimer(wait)
		select {
		case <-news:
		case <-timer.C:
		case <-q.stopped:
			timer.Stop()
			return nil
		}
		timer.Stop()
	}
}

// check returns how long a request may be delayed, and a channel that is closed when it must be checked again.
func (q *quiet) check(id raft.ServerID, r *raft.AppendEntriesRequest) (wait time.Duration, news <-chan struct{}, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.term > r.Term {
		return 0, nil, errLeaderReplaced
	}
	told, ok := q.members[id]
	if q.stopped == nil || !ok || len(r.Entries) > 0 || r.PrevLogEntry != q.index || r.LeaderCommitIndex != q.index ||
		told.term != r.Term || told.last != r.PrevLogEntry || told.commit != r.LeaderCommitIndex {
		return 0, nil, nil
	}
	return maxRedundantDelay - time.Since(told.at), q.changed, nil
}

// note records a member's response to a request. After an error or a rejection, the next request is not delayed.
func (q *quiet) note(id raft.ServerID, r *raft.AppendEntriesRequest, got *raft.AppendEntriesResponse, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case err != nil || !got.Success:
		delete(q.members, id)
		q.wakeAll()
	case r.PrevLogEntry > 0 && len(r.Entries) == 0: // heartbeats have no PrevLogEntry
		q.members[id] = acknowledged{at: time.Now(), term: r.Term, last: r.PrevLogEntry, commit: r.LeaderCommitIndex}
	}
}

// noteEntry records the newest entry of this member's log. It is called before the entry is written.
func (q *quiet) noteEntry(l *raft.Log) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.index = l.Index
	q.term = l.Term
	q.wakeAll()
}

// wakeAll wakes all delayed requests. The caller must hold mu.
func (q *quiet) wakeAll() {
	close(q.changed)
	q.changed = make(chan struct{})
}

// AppendEntries sends a request from the leader to a member. It delays a redundant request; see quiet.
func (t *transport) AppendEntries(
	id raft.ServerID, target raft.ServerAddress, r *raft.AppendEntriesRequest, to *raft.AppendEntriesResponse,
) error {
	t.pauses.noteRunning()
	if err := t.quiet.hold(id, r); err != nil {
		return err
	}
	err := t.NetworkTransport.AppendEntries(id, target, r, to)
	if err == nil {
		err = t.checkResponder(id, to.RPCHeader)
	}
	t.quiet.note(id, r, to, err)
	return err
}

// watchedLog is a log store that reports each new entry to quiet.
type watchedLog struct {
	raft.LogStore
	quiet *quiet
}

// StoreLog stores an entry.
func (w watchedLog) StoreLog(l *raft.Log) error { return w.StoreLogs([]*raft.Log{l}) }

// StoreLogs stores entries.
func (w watchedLog) StoreLogs(logs []*raft.Log) error {
	if len(logs) > 0 {
		w.quiet.noteEntry(logs[len(logs)-1])
	}
	return w.LogStore.StoreLogs(logs)
}

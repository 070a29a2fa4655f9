package consensus

import (
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// repeatTime is how long after the last one a message that says nothing new is sent all the same. A member that was
// restarted needs it, if no answer was missed meanwhile.
const repeatTime = 2 * time.Second

// errTermOver is returned in place of a message of a leader that was replaced.
var errTermOver = errors.New("another member is the leader")

// quiet keeps an idle leader from telling its followers every few milliseconds what they know. Raft does so to pass on
// what was committed, and it has heartbeats to show that the leader is there.
//
// Such a message is held back, and not answered in the member's place, since Raft takes each answer for a proof that the
// member still follows. It goes as soon as an entry is about to be written: the way there and back takes no longer than
// the leader's disk.
type quiet struct {
	stopped <-chan struct{} // ends all waits; nil: nothing is held back

	mu      sync.Mutex // guards below
	index   uint64     // of the newest entry of this member's log, which may not be written yet; 0: none since the start
	term    uint64     // likewise
	members map[raft.ServerID]acknowledged
	news    chan struct{} // closed when any of these has changed, other than by an answer that says nothing new
}

// acknowledged is the last message without entries that a member has answered, but for heartbeats.
type acknowledged struct {
	at           time.Time
	term         uint64
	last, commit uint64 // indices
}

func newQuiet() *quiet {
	return &quiet{members: map[raft.ServerID]acknowledged{}, news: make(chan struct{})}
}

// hold waits while a request tells a member nothing new, and everything is committed. Then only another entry can
// make news.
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

// check returns for how long a request may wait if there are no news.
func (q *quiet) check(id raft.ServerID, r *raft.AppendEntriesRequest) (wait time.Duration, news <-chan struct{}, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.term > r.Term {
		return 0, nil, errTermOver
	}
	told, ok := q.members[id]
	if q.stopped == nil || !ok || len(r.Entries) > 0 || r.PrevLogEntry != q.index || r.LeaderCommitIndex != q.index ||
		told.term != r.Term || told.last != r.PrevLogEntry || told.commit != r.LeaderCommitIndex {
		return 0, nil, nil
	}
	return repeatTime - time.Since(told.at), q.news, nil
}

// note remembers what a member has answered; an error is no answer.
func (q *quiet) note(id raft.ServerID, r *raft.AppendEntriesRequest, got *raft.AppendEntriesResponse, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case err != nil || !got.Success:
		delete(q.members, id)
		q.announce()
	case r.PrevLogEntry > 0 && len(r.Entries) == 0: // heartbeats name no entry
		q.members[id] = acknowledged{at: time.Now(), term: r.Term, last: r.PrevLogEntry, commit: r.LeaderCommitIndex}
	}
}

// noteEntry remembers the newest entry of this member's log. It is called before the entry is written.
func (q *quiet) noteEntry(l *raft.Log) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.index, q.term = l.Index, l.Term
	q.announce()
}

// announce wakes all that wait. The caller holds mu.
func (q *quiet) announce() {
	close(q.news)
	q.news = make(chan struct{})
}

// AppendEntries sends a message of the leader to a member, as soon as it says something new.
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

// watchedLog is a log of which quiet knows the newest entry.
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

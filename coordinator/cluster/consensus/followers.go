package consensus

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// followers records the members' responses to a leader's messages, because Raft does not expose them.
type followers struct {
	absence time.Duration // a member that has not responded for longer has probably restarted

	mu      sync.Mutex // guards the fields below
	byID    map[raft.ServerID]*followerState
	changed chan struct{} // closed on the next response; nil if nobody is waiting
}

// followerState is what the leader of a term knows about a member.
type followerState struct {
	acknowledgment
	lastLog uint64    // index of the member's last entry, according to its latest response
	heard   time.Time // when it last responded
	stored  time.Time // when it was last known to have the whole log, or more of it than before

	receivesSnapshot bool // a snapshot is being sent to it
	failedSnapshots  int  // consecutive snapshots that were not installed
}

// acknowledgment is what a member has acknowledged in a term.
type acknowledgment struct {
	term  uint64
	sent  uint64 // the logical time at which the newest acknowledged message was sent
	match uint64 // index of the last entry that the member is known to have
}

// update changes the record of a member, unless the record belongs to a later term.
func (all *followers) update(id raft.ServerID, term uint64, change func(*followerState)) {
	all.mu.Lock()
	defer all.mu.Unlock()
	f := all.byID[id]
	if f == nil || f.term < term {
		f = &followerState{acknowledgment: acknowledgment{term: term}, stored: time.Now()}
		all.byID[id] = f
	}
	if f.term == term {
		change(f)
	}
}

// expectResponse starts the clock of a member that may never respond in a term.
func (all *followers) expectResponse(id raft.ServerID, term uint64) {
	all.update(id, term, func(*followerState) {})
}

// recordResponse records a response to a heartbeat or to entries. lastLog is the member's last index, and leaderLast the
// leader's.
func (all *followers) recordResponse(id raft.ServerID, ack acknowledgment, lastLog, leaderLast uint64) {
	all.update(id, ack.term, func(f *followerState) {
		now := time.Now()
		f.sent = max(f.sent, ack.sent)
		f.match = max(f.match, ack.match)
		// Raft waits up to ten seconds before it sends entries to a member that was down, so such a member starts afresh.
		hasReturned := now.Sub(f.heard) > all.absence
		// Heartbeats report lastLog too, so a disk that is too slow for a request's timeout still shows progress.
		if hasReturned || lastLog != f.lastLog || f.match >= leaderLast {
			f.stored = now
			f.failedSnapshots = 0
		}
		f.heard = now
		f.lastLog = lastLog
		if all.changed != nil {
			close(all.changed)
			all.changed = nil
		}
	})
}

// recordSnapshot runs install, which sends a snapshot and reports whether the member has installed it.
func (all *followers) recordSnapshot(id raft.ServerID, term uint64, install func() bool) {
	all.update(id, term, func(f *followerState) { f.receivesSnapshot = true })
	isInstalled := install()
	all.update(id, term, func(f *followerState) {
		f.receivesSnapshot = false
		f.failedSnapshots++
		if isInstalled {
			f.failedSnapshots = 0
			f.stored = time.Now()
		}
	})
}

// maxFailedSnapshots lets a long transfer break once.
const maxFailedSnapshots = 2

// notStoring returns those of the given members that have stored nothing for longer than limit. A snapshot may take any
// time, unless the previous snapshots have failed.
func (all *followers) notStoring(ids []string, term uint64, limit time.Duration) (found []string) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, id := range ids {
		f := all.byID[raft.ServerID(id)]
		if f == nil || f.term != term {
			continue
		}
		isCatchingUp := f.receivesSnapshot && f.failedSnapshots < maxFailedSnapshots
		if !isCatchingUp && time.Since(f.stored) > limit {
			found = append(found, id)
		}
	}
	return found
}

// count returns how many of the given members have an acknowledgment in the given term that satisfies the predicate. It
// also returns a channel that is closed on the next response.
func (all *followers) count(ids []string, term uint64, meets func(acknowledgment) bool) (n int, changed <-chan struct{}) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, id := range ids {
		f := all.byID[raft.ServerID(id)]
		hasResponded := f != nil && !f.heard.IsZero()
		if hasResponded && f.term == term && meets(f.acknowledgment) {
			n++
		}
	}
	if all.changed == nil {
		all.changed = make(chan struct{})
	}
	return n, all.changed
}

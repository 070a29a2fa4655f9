package consensus

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// elections logs why a leader steps down and why a follower starts an election. Raft's own log spreads this information
// over several lines, and repeats them several times a second while a member is unreachable.
type elections struct {
	log    *slog.Logger
	raft   atomic.Pointer[raft.Raft] // nil until Raft has started
	pauses *pauses                   // nil if pauses are not measured

	mu     sync.Mutex     // guards the fields below
	silent []silentMember // members that were unresponsive in the leader's latest lease check
}

// silentMember records how long a member had been unresponsive when the leader checked it.
type silentMember struct {
	member    string
	silentFor time.Duration
	checked   time.Time
}

// The Raft log messages that elections reacts to. A test fails if a new release of hashicorp/raft rewords them.
const (
	raftMemberSilent = "failed to contact"
	raftStepsDown    = "failed to contact quorum of nodes, stepping down"
	raftElection     = "heartbeat timeout reached, starting election"
)

// read processes a line of Raft's log output.
func (e *elections) read(msg string, args []any) {
	switch msg {
	case raftMemberSilent:
		of, _ := valueOf(args, "time").(time.Duration)
		e.note(silentMember{member: fmt.Sprint(valueOf(args, "server-id")), silentFor: of, checked: time.Now()})
	case raftStepsDown:
		e.log.Warn("stepping down as leader: too few coordinators respond", append([]any{"silent", e.silences()}, e.paused()...)...)
	case raftElection:
		leader := fmt.Sprint(valueOf(args, "last-leader-id"))
		r := e.raft.Load()
		if leader == "" || r == nil {
			return // there was no leader, or the member has just started
		}
		e.log.Info("starting an election: no heartbeat from the leader",
			append([]any{"leader", leader, "silent", roundPause(time.Since(r.LastContact()))}, e.paused()...)...)
	}
}

// leaseCheckWindow is the maximum time between log lines that belong to the same lease check by the leader.
const leaseCheckWindow = 50 * time.Millisecond

func (e *elections) note(s silentMember) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.silent = append(slices.DeleteFunc(e.silent, func(o silentMember) bool {
		return o.member == s.member || s.checked.Sub(o.checked) > leaseCheckWindow
	}), s)
}

// silences lists the unresponsive members and how long each has been silent.
func (e *elections) silences() string {
	e.mu.Lock()
	defer e.mu.Unlock()
	var all []string
	for _, s := range e.silent {
		all = append(all, fmt.Sprintf("%s for %v", s.member, roundPause(s.silentFor)))
	}
	return strings.Join(all, ", ")
}

// paused returns a log attribute with the longest recent pause of this process.
func (e *elections) paused() []any {
	if e.pauses == nil {
		return nil
	}
	return []any{"own_pause", roundPause(e.pauses.recent())}
}

func roundPause(d time.Duration) time.Duration { return d.Round(time.Millisecond) }

// valueOf returns the value for key in a log line's arguments, or nil.
func valueOf(args []any, key string) any {
	for k := 0; k+1 < len(args); k += 2 {
		if args[k] == key {
			return args[k+1]
		}
	}
	return nil
}

package consensus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// ErrStalled means that this node leads, but cannot commit. Nothing was proposed, unless the error also wraps ErrUnknown.
var ErrStalled = errors.New("the leader cannot commit writes")

// stallCheckInterval is the time between two checks of a leader's progress.
const stallCheckInterval = 500 * time.Millisecond

// Stall returns an error that wraps ErrStalled while this node leads but cannot commit, and nil otherwise. Raft does not
// depose such a leader, because members that cannot write still respond to heartbeats. Stall never waits for the disk.
func (n *Node) Stall() error {
	s := n.stall.Load()
	if s == nil || s.term != n.Term() || !n.IsLeader() {
		return nil
	}
	return s.reason
}

// stall is the reason why the leader of a term cannot commit.
type stall struct {
	term   uint64
	reason error
}

// watchCommits maintains the result of Stall until the node is closed.
//
// A stall ends only when the backlog is empty. The proposals that it interrupts stay in the log, and the next commands
// must be decided on a state that includes them.
func (n *Node) watchCommits() {
	ticker := time.NewTicker(stallCheckInterval)
	defer ticker.Stop()
	var progress Progress
	for {
		select {
		case <-ticker.C:
		case <-n.stopped:
			return
		}
		term := n.Term()
		applied, hasBacklog := n.Backlog()
		isWaiting := hasBacklog && n.IsLeader()
		waited := progress.Update(term, applied, isWaiting)
		if !isWaiting {
			n.stall.Store(nil)
			continue
		}
		if reason := n.commitFacts(waited).stallReason(n.timings); reason != nil {
			n.beginStall(stall{term, reason})
		}
	}
}

// beginStall refuses further proposals, and releases the callers that wait for earlier proposals.
func (n *Node) beginStall(s stall) {
	previous := n.stall.Swap(&s)
	if previous != nil && previous.term == s.term {
		return
	}
	n.operations.interrupt()
	// The log may be on the stalled disk, and must not keep the stall from ending.
	n.loops.Go(func() { n.log.Error("writes are refused until the leader can commit again", "reason", s.reason) })
}

// commitFacts is what a leader with a backlog knows about its progress.
type commitFacts struct {
	waited    time.Duration // since an entry was last applied
	diskFault error         // of the leader's own disk
	voters    int
	behind    []string // the voters that have stored nothing for the stall time
}

func (n *Node) commitFacts(waited time.Duration) commitFacts {
	voters, _ := n.Voters() // an error means that Raft is shutting down
	f := commitFacts{waited: waited, voters: len(voters), behind: n.replication.followers.notStoring(voters, n.Term(), n.timings.Stall())}
	if n.disk != nil {
		f.diskFault = n.disk.Fault()
	}
	return f
}

// stallReason returns why the leader cannot commit, or nil if it may only be slow. A slow commit takes two disk writes
// and a busy leader's time to apply it, so the stall time suffices only together with a known cause.
func (f commitFacts) stallReason(t Timings) error {
	switch {
	case f.waited <= t.Stall():
		return nil
	case f.diskFault != nil:
		return fmt.Errorf("%w: its own disk is faulty: %v", ErrStalled, f.diskFault) //nolint:errorlint // callers must not take the disk for theirs
	case f.voters-len(f.behind) <= f.voters/2:
		return fmt.Errorf("%w: its log entries are not being stored by %s: check the disks and the network",
			ErrStalled, strings.Join(f.behind, ", "))
	case f.waited > t.Stuck():
		return fmt.Errorf("%w: it has applied no log entry for %v", ErrStalled, t.Stuck())
	}
	return nil
}

// StalledVoters returns the other voters that have stored none of this leader's entries for Timings.Stuck, although they
// lack some or cannot be asked. It returns nil on a follower.
func (n *Node) StalledVoters() []string {
	if !n.IsLeader() {
		return nil
	}
	voters, _ := n.Voters() // an error means that Raft is shutting down
	others := slices.DeleteFunc(voters, func(id string) bool { return id == n.id })
	return n.replication.followers.notStoring(others, n.Term(), n.timings.Stuck())
}

// awaitCommit is like await for an operation that appends an entry. The entry counts as backlog until Raft has finished with
// it, even if the caller has given up.
func (n *Node) awaitCommit(ctx context.Context, start func() raft.Future) error {
	return n.await(ctx, func() raft.Future {
		if err := n.Stall(); err != nil {
			return failedFuture{err}
		}
		n.proposals.Add(1)
		defer n.proposals.Add(-1)
		f := start()
		_ = f.Error() // waits for the result, which await reads again
		return f
	})
}

// failedFuture is an operation that was not started.
type failedFuture struct{ err error }

func (f failedFuture) Error() error { return f.err }

// Progress records when a leader was last seen idle or making progress.
type Progress struct {
	term, applied uint64
	at            time.Time
}

// Update returns how long work has been waiting without any entry being applied.
func (p *Progress) Update(term, applied uint64, waiting bool) time.Duration {
	if !waiting || term != p.term || applied != p.applied {
		*p = Progress{term, applied, time.Now()}
	}
	return time.Since(p.at)
}

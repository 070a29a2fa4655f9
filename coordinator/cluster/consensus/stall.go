package consensus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// ErrStalled means that this node leads, but cannot commit.
var ErrStalled = errors.New("the leader cannot commit writes")

const (
	// stallCheckInterval is the time between two checks of a leader's progress.
	stallCheckInterval = 500 * time.Millisecond
	// handOverTime is how long a leader with a faulty disk has to hand over the leadership, before it counts as stalled.
	// Waiting requests survive a hand-over, but not a stall.
	handOverTime = 2 * time.Second
)

// Stall returns an error that wraps ErrStalled while this node leads but cannot commit, and nil otherwise. Raft does not
// depose such a leader, because members that cannot write still respond to heartbeats. Stall never waits for the disk.
//
// Proposals keep waiting during a stall. A caller that must not wait watches Committing.
func (n *Node) Stall() error {
	if reason := n.committing.Load().stall.Load(); reason != nil && n.IsLeader() {
		return *reason
	}
	return nil
}

// Committing returns a context that is cancelled when this node stalls, with the reason as its cause.
func (n *Node) Committing() context.Context { return n.committing.Load().ctx }

// commitPeriod lasts from the end of one stall to the end of the next.
type commitPeriod struct {
	ctx    context.Context //nolint:containedctx // cancelled when the stall begins
	cancel context.CancelCauseFunc
	stall  atomic.Pointer[error] // nil until the stall begins
}

func newCommitPeriod() *commitPeriod {
	p := &commitPeriod{}
	p.ctx, p.cancel = context.WithCancelCause(context.Background())
	return p
}

// watchCommits maintains the result of Committing until the node is closed.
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
		applied, hasBacklog := n.Backlog()
		waited := progress.Update(n.Term(), applied, hasBacklog && n.IsLeader())
		var reason error
		if waited > n.timings.Stall() {
			reason = n.commitFacts(waited).stallReason(n.timings)
		}
		period := n.committing.Load()
		wasStalled := period.stall.Load() != nil
		switch {
		case reason != nil && !wasStalled:
			period.stall.Store(&reason)
			period.cancel(reason)
			// The log may be on the stalled disk, and must not keep the stall from ending.
			n.loops.Go(func() { n.log.Error("writes are refused until the leader can commit again", "reason", reason) })
		case reason == nil && wasStalled:
			n.committing.Store(newCommitPeriod())
		}
	}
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
	case f.diskFault != nil && f.waited > t.Stall()+handOverTime:
		return fmt.Errorf("%w: its own disk is faulty: %w", ErrStalled, f.diskFault)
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
		n.proposals.Add(1)
		defer n.proposals.Add(-1)
		f := start()
		_ = f.Error() // waits for the result, which await reads again
		return f
	})
}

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

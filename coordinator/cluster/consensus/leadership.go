package consensus

import (
	"context"
	"slices"

	"github.com/hashicorp/raft"
)

// Leader returns the ID and the Raft address of the current leader. Both are empty if this node knows of no leader.
func (n *Node) Leader() (id, addr string) {
	a, i := n.raft.LeaderWithID()
	if string(i) == n.id && !n.IsLeader() {
		return "", ""
	}
	return string(i), string(a)
}

// IsLeader reports whether this node believes that it is the leader.
func (n *Node) IsLeader() bool {
	return n.raft.State() == raft.Leader && n.Term() > n.replication.abdicated.Load()
}

// Term returns Raft's current term. Each term has at most one leader.
func (n *Node) Term() uint64 { return n.raft.CurrentTerm() }

// Changes returns a channel that receives true when this node becomes the leader and false when it steps down. Only the
// latest change is buffered, so Raft never waits for the reader.
func (n *Node) Changes() <-chan bool { return n.raft.LeaderCh() }

// VerifyLeader confirms that this node was the leader at some moment during the call. A quorum of voters must
// acknowledge messages that were sent after the call began.
//
// Raft's own check is not enough, because it also counts non-voters and responses to earlier messages.
func (n *Node) VerifyLeader(ctx context.Context) error {
	leading := n.LeaderTerm()
	term := n.Term()
	began := n.replication.clock.Add(1)
	voters, err := n.Voters()
	if err != nil {
		return err
	}
	needed := len(voters)/2 + 1
	if slices.Contains(voters, n.id) {
		needed--
	}
	select {
	case n.heartbeatWanted <- struct{}{}:
	default: // heartbeats are already requested but not yet sent, so this check can use them too
	}
	for {
		confirmed, changed := n.replication.followers.count(voters, term, func(a acknowledgment) bool { return a.sent >= began })
		// Check Leader rather than IsLeader. Raft signals the loss of the leader before it changes its own state, so
		// IsLeader could still be true here, and no later signal would wake this loop.
		if leader, _ := n.Leader(); leader != n.id || n.Term() != term {
			return ErrNotLeader
		}
		if confirmed >= needed {
			return nil
		}
		select {
		case <-changed:
		case <-leading.Done():
			leading = n.LeaderTerm() // the change may have been this node's own election
			if leading.Err() != nil {
				return ErrNotLeader
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// sendHeartbeats triggers immediate heartbeats whenever VerifyLeader requests them. It returns when Raft has shut down.
func (n *Node) sendHeartbeats() {
	for {
		select {
		case <-n.heartbeatWanted:
			n.raft.VerifyLeader() // only its heartbeats are needed, not its result
		case <-n.down:
			return
		}
	}
}

// Abdicate gives up this node's leadership in the given term. The node sends no more heartbeats or entries, so the
// other members elect a new leader. Unlike TransferLeadership, it needs neither the disk nor Raft's main goroutine.
func (n *Node) Abdicate(term uint64) {
	n.replication.abdicated.Store(term)
	n.operations.interrupt()
	n.leaderTerm.replaceContext()
}

// Backlog returns the index of the last applied command, and reports whether entries or proposals are waiting to be
// applied. It reports false during a restore, which may take very long without a sign of progress. Backlog never waits
// for the disk.
func (n *Node) Backlog() (applied uint64, waiting bool) {
	return n.fsm.applied.Load(), (n.raft.LastIndex() > n.raft.AppliedIndex() || n.proposals.Load() > 0) && !n.restoring.Load()
}

package consensus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"cohort/dataplane/support/sleep"
)

// transferPoll is the time between two checks of a transfer's progress.
const transferPoll = 2 * time.Millisecond

var errTransferTimeout = errors.New("timed out")

// TransferLeadership hands the leadership to another voter immediately. Proposals fail with ErrNotLeader until the call
// returns, which takes at most about two election timeouts. Only the leader can call it.
//
// It avoids Raft's own transfer, which can permanently reject all proposals after two interrupted transfers
// (hashicorp/raft#696).
func (n *Node) TransferLeadership(ctx context.Context, to string) error {
	all, err := n.Members()
	if err != nil {
		return err
	}
	k := slices.IndexFunc(all, func(m Member) bool { return m.ID == to && m.Voter })
	if k < 0 || to == n.id {
		return fmt.Errorf("transfer leadership: %q is not another voter", to)
	}
	term := n.Term()
	if !n.IsLeader() || !n.transferring.CompareAndSwap(false, true) {
		return ErrNotLeader
	}
	defer n.transferring.Store(false)
	hasEnded := func() bool { return !n.IsLeader() || n.Term() != term }
	err = n.pollTransfer(ctx, func() bool { return hasEnded() || (n.proposals.Load() == 0 && n.hasWholeLog(to, term)) })
	if err == nil && !hasEnded() {
		err = n.replication.TimeoutNow(raft.ServerID(to), raft.ServerAddress(all[k].Addr), &raft.TimeoutNowRequest{RPCHeader: n.header}, &raft.TimeoutNowResponse{})
	}
	if err == nil {
		err = n.pollTransfer(ctx, hasEnded)
	}
	if err != nil {
		return fmt.Errorf("transfer leadership to %s: %w", to, err)
	}
	return nil
}

// hasWholeLog reports whether a member has acknowledged this leader's last entry.
func (n *Node) hasWholeLog(id string, term uint64) bool {
	last := n.raft.LastIndex()
	count, _ := n.replication.followers.count([]string{id}, term, func(f acknowledgment) bool { return f.match >= last })
	return count == 1
}

// pollTransfer waits up to one election timeout for isDone to return true.
func (n *Node) pollTransfer(ctx context.Context, isDone func() bool) error {
	ctx, cancel := context.WithTimeoutCause(ctx, n.raft.ReloadableConfig().ElectionTimeout, errTransferTimeout)
	defer cancel()
	for !isDone() {
		if !sleep.For(ctx, transferPoll) {
			return context.Cause(ctx)
		}
	}
	return nil
}

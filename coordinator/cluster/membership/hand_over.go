package membership

import (
	"context"
	"maps"
	"slices"
	"time"

	"cohort/coordinator/api/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// handOverInterval is the time between two checks of the leader's attempt index.
const handOverInterval = 500 * time.Millisecond

// HandOver returns the service that transfers the leadership to a voter with a current attempt index while checkIndex fails. If
// there is no such voter, this node keeps leading.
func (n *Node) HandOver(checkIndex func() error) service.Service {
	return service.Service{Run: []func(context.Context){func(ctx context.Context) {
		for sleep.For(ctx, handOverInterval) {
			if !n.Consensus.IsLeader() || !n.Consensus.CaughtUp() || checkIndex() == nil {
				continue
			}
			if err := n.transferToCurrentIndex(ctx); err != nil && ctx.Err() == nil {
				n.Log.Warn("the leader is rebuilding its attempt index, and could not transfer the leadership", "error", err)
			}
		}
	}}}
}

// transferToCurrentIndex transfers the leadership if a voter has a current attempt index. A voter must have applied the Raft log
// to count, because it compares its index with its own state.
func (n *Node) transferToCurrentIndex(ctx context.Context) error {
	voters, err := n.Consensus.Voters()
	if err != nil {
		return err
	}
	applied := n.State.Read().Index()
	voters = slices.DeleteFunc(voters, func(id string) bool { return id == n.ID })
	if !sleep.For(ctx, successorInterval) { // under constant writes, followers are always a little behind
		return ctx.Err()
	}
	for id, s := range withCurrentIndex(n.queryStatus(ctx, voters)) {
		if s.Index >= applied && !s.DiskFull {
			_, err := n.TransferLeadership(ctx, id)
			return err
		}
	}
	return nil
}

// withCurrentIndex returns the replies of the coordinators that are not rebuilding their attempt index.
func withCurrentIndex(replies map[string]wire.StatusReply) map[string]wire.StatusReply {
	current := maps.Clone(replies)
	maps.DeleteFunc(current, func(_ string, s wire.StatusReply) bool { return s.RebuildingIndex })
	return current
}

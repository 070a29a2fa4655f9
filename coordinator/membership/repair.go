package membership

import (
	"context"
	"errors"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// ErrAlone means that a coordinator knows no other coordinator from which to recover its data.
var ErrAlone = errors.New("there is no other coordinator")

// GiveUpVote asks the cluster to demote a coordinator that cannot open its Raft log, so c.Consensus may be nil. It
// blocks until a quorum of the other coordinators has committed the demotion. Only then may the coordinator discard its
// log and its record of votes.
func GiveUpVote(ctx context.Context, c Config) (wire.JoinReply, error) {
	n := &Node{Config: c, peers: openPeers(c.DataDir, c.Keys, c.Log)}
	defer c.Transport.CloseIdleConnections()
	contacts := n.contacts()
	if len(contacts) == 0 {
		return wire.JoinReply{}, ErrAlone
	}
	for {
		for _, addr := range contacts {
			if !n.isListedBy(ctx, addr) {
				continue
			}
			r, err := n.requestJoin(ctx, addr, n.joinRequest(""))
			if e, ok := errors.AsType[*wire.Error](err); err == nil || (ok && e.Code == wire.CodeConflict) {
				return r, err
			}
		}
		if !sleep.For(ctx, joinInterval) {
			return wire.JoinReply{}, ctx.Err()
		}
	}
}

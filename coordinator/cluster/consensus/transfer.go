package consensus

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"
)

// TransferLeadership has another voter elected at once. Until it leads, or Raft gives up after an election
// timeout, this member commits nothing. Only the leader can do this.
func (n *Node) TransferLeadership(ctx context.Context, to string) error {
	all, err := n.Members()
	if err != nil {
		return err
	}
	k := slices.IndexFunc(all, func(m Member) bool { return m.ID == to && m.Voter })
	if k < 0 {
		return fmt.Errorf("transfer leadership: %q is not a voter", to)
	}
	return n.await(ctx, func() raft.Future {
		return n.raft.LeadershipTransferToServer(raft.ServerID(to), raft.ServerAddress(all[k].Addr))
	})
}

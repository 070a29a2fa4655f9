package membership

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

const (
	// transferTimeout bounds a leadership transfer, including the search for a successor.
	transferTimeout = 5 * time.Second
	// successorInterval is the polling interval while waiting for a voter to catch up.
	successorInterval = 50 * time.Millisecond
	// electedInterval is the polling interval while waiting for the new leader after a transfer.
	electedInterval = 5 * time.Millisecond
)

// TransferLeadership transfers the leadership to the named voter, or to any voter if to is empty. Only the leader can
// call it.
//
// It first waits until the successor has applied everything that this node had applied at the time of the call. Raft
// itself considers only which entries are replicated, but a new leader cannot serve requests while it applies a long
// backlog.
func (n *Node) TransferLeadership(ctx context.Context, to string) (leader string, err error) {
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	voters, err := n.Consensus.Voters()
	switch {
	case err != nil:
		return "", err
	case to == n.ID:
		return to, nil
	case to != "" && !slices.Contains(voters, to):
		return "", &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf("coordinator %q is not a voter", to)}
	case to != "":
		voters = []string{to}
	}
	voters = slices.DeleteFunc(voters, func(id string) bool { return id == n.ID })
	if len(voters) == 0 {
		return "", service.Conflict("leadership cannot be transferred: coordinator %s is the only voter", n.ID)
	}
	next := n.awaitSuccessor(ctx, voters)
	if next == "" {
		return "", service.Conflict("no other coordinator caught up with the Raft log within %v: %s remains the leader", transferTimeout, n.ID)
	}
	if err := n.Consensus.TransferLeadership(ctx, next); err != nil {
		return "", err
	}
	for leader == "" && sleep.For(ctx, electedInterval) {
		leader, _ = n.Consensus.Leader()
	}
	n.Log.Info("the leadership was transferred", "to", next, "leader", leader)
	return leader, nil
}

// awaitSuccessor waits for one of the voters to apply everything that this node has applied so far, and returns its ID.
// It returns "" if ctx ends first. It chooses an unfit voter only if no responding voter is fit to lead.
func (n *Node) awaitSuccessor(ctx context.Context, voters []string) string {
	for applied := n.State.Read().Index(); ; {
		replies := n.queryStatus(ctx, voters)
		if fit := fitToLead(replies); len(fit) > 0 {
			replies = fit
		}
		for id, s := range replies {
			if s.Index >= applied {
				return id
			}
		}
		if !sleep.For(ctx, successorInterval) {
			return ""
		}
	}
}

// PrepareStop prepares a graceful shutdown. It transfers the leadership, so that the cluster does not wait for an
// election timeout. It also saves a snapshot if the next start would otherwise replay a long log. The node keeps
// serving until Close.
func (n *Node) PrepareStop(ctx context.Context) {
	if voters, err := n.Consensus.Voters(); err == nil && len(voters) > 1 && n.Consensus.IsLeader() {
		if _, err := n.TransferLeadership(ctx, ""); err != nil {
			n.Log.Warn("leadership was not transferred; the other coordinators will elect a leader after this one stops", "error", err)
		}
	}
	if err := n.Consensus.SaveIfDue(); err != nil {
		n.Log.Warn("no snapshot was taken: the next start applies the log instead", "error", err)
	}
}

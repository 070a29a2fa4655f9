package membership

import (
	"context"
	"fmt"
	"slices"

	"cohort/coordinator/wire"
)

// explainWait warns that no cluster has admitted this coordinator, whose last join request failed with err.
//
// Raft admits no coordinator at the address of another member. The coordinator keeps asking, and the cluster removes nobody by
// itself, because that member may be about to return at another address.
func (n *Node) explainWait(ctx context.Context, err error) {
	members := n.fetchMembers(ctx)
	former := n.findPredecessor(members)
	hasCertificate := n.Credentials != nil && n.Credentials.AuthorityID() != "" // only a cluster issues certificates
	switch {
	case ctx.Err() != nil:
	case former != "":
		if n.isNewWarning(former) {
			help := fmt.Sprintf(`if this machine replaces %s, run "cohort node remove %[1]s"; otherwise start %[1]s at its new address`, former)
			n.Log.Warn("this coordinator cannot join, because the cluster lists another coordinator at its address",
				"member", former, "address", n.RaftAddr, "help", help)
		}
	case n.warned != "":
	case len(members) > 0 || hasCertificate:
		n.warned = "not admitted"
		n.Log.Warn("the cluster has not admitted this coordinator yet: run \"cohort doctor\"", "error", err)
	default:
		n.warned = "no cluster"
		WarnNobodyBootstraps(n.Log, n.Contacts)
	}
}

// isNewWarning records the subject of a warning, and reports whether the previous warning had another subject.
func (n *Node) isNewWarning(subject string) bool {
	isNew := subject != n.warned
	n.warned = subject
	return isNew
}

// fetchMembers returns the members of the first cluster that a contact belongs to, or nil.
func (n *Node) fetchMembers(ctx context.Context) []wire.Coordinator {
	for _, addr := range n.contacts() {
		limit, cancel := context.WithTimeout(ctx, listTimeout)
		all, _ := n.ClientFor(addr).Coordinators(limit) // after an error, the next contact is asked
		cancel()
		members := slices.DeleteFunc(all, func(c wire.Coordinator) bool { return c.Raft == "" })
		if len(members) > 0 {
			return members
		}
	}
	return nil
}

// findPredecessor returns the ID of another member that is listed at this coordinator's Raft address, or "". It ignores a member
// that is alive at another address, because that member is about to update its entry.
func (n *Node) findPredecessor(all []wire.Coordinator) string {
	for _, c := range all {
		isElsewhere := c.Alive && c.HTTP != n.HTTPAddr
		if c.Raft == n.RaftAddr && c.ID != n.ID && !isElsewhere {
			return c.ID
		}
	}
	return ""
}

// warnOfChangedID warns if this coordinator's own log lists its address only under another ID. The cluster then takes the
// coordinator for a removed member, or has no quorum without it.
func (n *Node) warnOfChangedID() {
	former := n.findPredecessor(n.List())
	if former == "" || n.Consensus.Cluster() == "" || n.ownMember().ID != "" {
		return
	}
	n.Log.Warn("the Raft log lists this coordinator's address under another id, and a member cannot change its id",
		"member", former, "help", fmt.Sprintf("if the id was changed, set \"id: %s\" in the configuration file", former))
}

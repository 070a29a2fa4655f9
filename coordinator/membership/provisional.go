package membership

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cohort/coordinator/membership/rejoin"
	"cohort/coordinator/wire"
)

// A coordinator with an empty data directory and no join addresses bootstraps a new cluster. However, the directory may
// be empty because the disk was lost, and an older cluster may still list the coordinator as a member. A new cluster is
// therefore provisional until a second coordinator joins or an operator confirms it. If the coordinator finds an older
// cluster before that, it rejoins that cluster and sets the provisional cluster's data aside. See package rejoin.

// listTimeout bounds a request for the list of a cluster's coordinators.
const listTimeout = 2 * time.Second

// Superseded returns a channel that is closed when this coordinator has bootstrapped a provisional cluster and an older
// cluster has readmitted it. The caller must then call SetAside and restart the coordinator on the same data directory.
func (n *Node) Superseded() <-chan struct{} { return n.superseded }

// findOlderCluster looks for another cluster that lists this coordinator as a member, and sends it a join request. It
// reports whether the request was accepted. Acceptance needs a quorum, which proves that the older cluster is alive. It
// does nothing unless this node's own cluster is provisional.
func (n *Node) findOlderCluster(ctx context.Context) bool {
	if !n.Consensus.Provisional() || n.DataDir == "" {
		return false
	}
	n.changing.Lock() // so that no coordinator joins the provisional cluster meanwhile
	defer n.changing.Unlock()
	if !n.Consensus.Provisional() {
		return false
	}
	for _, addr := range n.contacts() {
		if !n.isListedBy(ctx, addr) {
			continue
		}
		r, err := n.requestJoin(ctx, addr, n.joinRequest(""))
		if err != nil {
			n.Log.Warn("this coordinator is a member of an older cluster that cannot readmit it yet",
				"address", addr, "error", err)
			continue
		}
		n.rejoinPlan = &rejoin.Plan{
			Cluster: r.Cluster, Join: apiAddresses(r.Coordinators, n.ID), From: n.Consensus.Cluster(), Keys: n.Keys,
		}
		n.Log.Warn("this coordinator is a member of an older cluster; the cluster that it bootstrapped is set aside",
			"cluster", r.Cluster, "address", addr, "folder", rejoin.Dir)
		close(n.superseded)
		return true
	}
	return false
}

// isListedBy reports whether the coordinator at addr belongs to a cluster that lists this coordinator as a member and
// is led by another coordinator. That cluster cannot be this node's provisional cluster, which has no other member.
// It warns if the cluster lists this coordinator's address under another ID.
func (n *Node) isListedBy(ctx context.Context, addr string) bool {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	all, err := n.olderClient(addr).Coordinators(ctx)
	if err != nil {
		return false
	}
	if former := n.findPredecessor(all); former != "" && n.isNewWarning(former) {
		n.Log.Warn("this coordinator has bootstrapped a separate cluster at the address of a member of an older cluster",
			"member", former, "help", fmt.Sprintf("to replace that member, run \"cohort node remove %s\" in the older cluster, "+
				"and start this coordinator with join and a new data_dir; keep the old directory", former))
	}
	listed := slices.ContainsFunc(all, func(c wire.Coordinator) bool { return c.ID == n.ID && c.Raft != "" })
	return listed && slices.ContainsFunc(all, func(c wire.Coordinator) bool { return c.ID != n.ID && c.Leader })
}

// apiAddresses returns the API addresses of a cluster's members, omitting the member with the given ID.
func apiAddresses(all []wire.Coordinator, except string) (addrs []string) {
	for _, c := range all {
		if c.ID != except && c.HTTP != "" && c.Raft != "" {
			addrs = append(addrs, c.HTTP)
		}
	}
	return addrs
}

// SetAside moves the provisional cluster's files to a separate directory. The coordinator must be closed first, so that
// the files contain everything that it has acknowledged.
func (n *Node) SetAside() error {
	if n.rejoinPlan == nil {
		return fmt.Errorf("coordinator %s has no data to archive, because it is not rejoining an older cluster", n.ID)
	}
	return n.rejoinPlan.Start(n.DataDir, n.State.Read())
}

// Init confirms the cluster that this coordinator bootstrapped. After that, the coordinator never leaves it for an
// older cluster.
func (n *Node) Init(context.Context) (wire.InitReply, error) {
	n.changing.Lock()
	defer n.changing.Unlock()
	if n.rejoinPlan != nil {
		return wire.InitReply{}, n.rejoiningError()
	}
	was, err := n.Consensus.Confirm()
	if was && err == nil {
		n.Log.Info("an operator has confirmed the cluster", "cluster", n.Consensus.Cluster())
	}
	return wire.InitReply{Cluster: n.Consensus.Cluster(), Provisional: was}, err
}

// rejoiningError returns the error for requests that arrive while this coordinator is rejoining an older cluster.
func (n *Node) rejoiningError() error {
	return &wire.Error{
		Code:    wire.CodeNoLeader,
		Message: fmt.Sprintf("coordinator %s is rejoining the cluster of which it is a member", n.ID),
	}
}

// checkProvisional returns an error if a coordinator must not join because this cluster is
// provisional. All of its errors tell the coordinator to try again later.
//
// A coordinator that has another cluster's log cannot join. That cluster may be the older cluster that lists this node,
// so the coordinator's address is stored for findOlderCluster. A coordinator without a log can join, unless members of
// an older cluster are trying to connect to this node.
func (n *Node) checkProvisional(q wire.JoinRequest) error {
	if n.rejoinPlan != nil {
		return n.rejoiningError()
	}
	if !n.Consensus.Provisional() {
		return nil
	}
	if q.Cluster != "" && q.Cluster != n.Consensus.Cluster() {
		n.peers.update(map[string]address{q.ID: {HTTP: q.HTTP}}, nil)
		if n.RejoinsByStaticToken() {
			n.claimed.Store(new(time.Now()))
		}
		return &wire.Error{
			Code:    wire.CodeNoLeader,
			Message: fmt.Sprintf("coordinator %s has bootstrapped a separate, provisional cluster", n.ID),
		}
	}
	if q.Cluster == "" && n.isClaimed() {
		return &wire.Error{
			Code: wire.CodeNoLeader,
			Message: fmt.Sprintf("coordinator %s is a member of an older cluster: restart a quorum of that cluster's "+
				"coordinators, or continue without that cluster with \"cohort operator init\"", n.ID),
		}
	}
	return nil
}

// updateMeta gossips the metadata that can change at run time: the node's cluster, its machine's load, and the number
// of writes to a provisional cluster that an operator has yet to deal with (see rejoin.CountWrites).
func (n *Node) updateMeta() {
	use, known := n.machine.Use() // read even without gossip, because the value is a mean since the last reading
	if n.gossip == nil {
		return
	}
	meta := n.meta
	meta.Cluster = n.clusterPrefix()
	if known {
		meta.Machine = wire.MachineUse(use)
	}
	if n.DataDir != "" {
		// An error can mean that an operator is moving rejoin.WritesFile away right now. The next call counts again.
		if count, err := rejoin.CountWrites(n.DataDir); err == nil {
			meta.SetAside = count
		}
	}
	if meta == n.meta {
		return
	}
	if err := n.gossip.Update(meta); err != nil {
		n.Log.Info("this coordinator's status has not reached the other coordinators yet", "error", err)
		return
	}
	n.meta = meta
}

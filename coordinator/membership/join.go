package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// Intervals and timeouts for joining a cluster.
const (
	joinInterval    = 500 * time.Millisecond // between attempts to join
	memberInterval  = 2 * time.Second        // between checks that this node is still a voter, at its current address
	machineInterval = 10 * time.Second       // between readings of the machine's load, which is gossiped to all nodes
	joinTimeout     = 15 * time.Second       // for the response to a join request, which waits for other membership changes
	catchUpTimeout  = time.Minute            // for receiving and applying the log
	catchUpTick     = 20 * time.Millisecond  // between checks of how much of the log is applied
)

// AdmissionPatience is how long a coordinator that belongs to no cluster waits before it logs a warning.
const AdmissionPatience = 10 * time.Second

// WarnNobodyBootstraps logs that the coordinators at the join addresses may all be waiting for each other.
func WarnNobodyBootstraps(log *slog.Logger, join []string) {
	log.Warn("no cluster has admitted this coordinator yet; if the cluster is new, start one coordinator without join to bootstrap it",
		"join", strings.Join(join, ", "))
}

// Refused returns a channel that receives the reason if the cluster permanently rejects this node. The caller must then
// close the node.
func (n *Node) Refused() <-chan error { return n.refused }

// maintain makes this node a voter and keeps its address in the Raft configuration up to date. It runs until ctx ends,
// the cluster permanently rejects this node, or an older cluster readmits it (see findOlderCluster).
func (n *Node) maintain(ctx context.Context) {
	// contacted is true once a join request has been accepted. A restarted node whose configuration lists other
	// coordinators sends a request even if it is already a voter.
	contacted := len(n.Contacts) == 0
	lastLogged := ""
	began := time.Now()
	n.warnOfChangedID()
	// A node with a provisional cluster applies its whole log first, so that no write is lost if it rejoins an older
	// cluster.
	for n.Consensus.Provisional() && !n.Consensus.CaughtUp() {
		if !sleep.For(ctx, catchUpTick) {
			return
		}
	}
	for {
		if n.findOlderCluster(ctx) {
			return
		}
		wait := memberInterval
		err := error(nil)
		if !n.isJoined(contacted) {
			err = n.join(ctx)
			contacted = err == nil
		}
		if n.isFinal(err) {
			n.refused <- fmt.Errorf("join: %w", err)
			return
		}
		if err != nil && err.Error() != lastLogged && ctx.Err() == nil {
			lastLogged = err.Error()
			n.Log.Log(ctx, logLevelOf(err), "not admitted to the cluster yet", "error", err)
		}
		if err != nil && n.Consensus.Cluster() == "" && time.Since(began) > AdmissionPatience {
			n.explainWait(ctx, err)
		}
		if err != nil || n.Consensus.Provisional() {
			wait = joinInterval
		}
		n.updateMeta()
		if !sleep.For(ctx, wait) {
			return
		}
	}
}

// isRefusal reports whether err is a coordinator's rejection of a request. Retrying does not help until someone fixes
// the cause.
func isRefusal(err error) bool {
	e, ok := errors.AsType[*wire.Error](err)
	return ok && e.Code != wire.CodeNoLeader && e.Code != wire.CodeInternal
}

// logLevelOf returns the log level for err: warning for a rejection, which needs an operator's attention, and info
// otherwise.
func logLevelOf(err error) slog.Level {
	if isRefusal(err) {
		return slog.LevelWarn
	}
	return slog.LevelInfo
}

// isFinal reports whether err means that this node must exit. If the node belongs to a cluster, only a rejection by
// that cluster counts, because another cluster must not be able to stop it.
func (n *Node) isFinal(err error) bool {
	e, ok := errors.AsType[*wire.Error](err)
	if !ok || !isRefusal(err) || n.Plan != nil {
		return false
	}
	own := n.Consensus.Cluster()
	return own == "" || own == e.Cluster
}

// isJoined reports whether no join request is needed. That is the case if a request was already accepted (contacted),
// the leader is alive in gossip, and this node is a voter at its current address. It is also the case if no other
// coordinator is known.
func (n *Node) isJoined(contacted bool) bool {
	self := n.ownMember()
	leader, _ := n.Consensus.Leader()
	return len(n.contacts()) == 0 || (contacted && leader != "" && n.isInGossip(leader) && self.Voter && self.Addr == n.RaftAddr)
}

// isInGossip reports whether gossip reports a coordinator as alive. It is always true if gossip is disabled.
//
// After all coordinators have moved, Raft can reconnect by host name while gossip has only the old IP addresses. A join
// request is then needed, because its response has the current addresses.
func (n *Node) isInGossip(id string) bool {
	_, alive := n.FindGossip(wire.RoleCoordinator, id)
	return alive || n.gossip == nil
}

// ownMember returns this node's entry in the Raft configuration, or a zero Member if there is none.
func (n *Node) ownMember() consensus.Member {
	all, _ := n.Consensus.Members() // an error means that Raft is shutting down
	if k := slices.IndexFunc(all, func(m consensus.Member) bool { return m.ID == n.ID }); k >= 0 {
		return all[k]
	}
	return consensus.Member{}
}

// contacts returns the API addresses of the other coordinators, both configured and last known.
func (n *Node) contacts() []string {
	all := slices.Clone(n.Contacts)
	for _, a := range n.peers.all() {
		all = append(all, a.HTTP)
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(a string) bool { return a == "" || a == n.HTTPAddr })
}

// join sends a join request to each other coordinator in turn until a request succeeds. If none does, it returns the
// first rejection, or else the last error.
func (n *Node) join(ctx context.Context) error {
	var refusal, last error
	for _, addr := range n.contacts() {
		err := n.joinAt(ctx, addr)
		if err == nil || ctx.Err() != nil || (n.isFinal(err) && n.Consensus.Cluster() != "") {
			return err
		}
		last = err
		if refusal == nil && isRefusal(err) {
			refusal = err
		}
		n.joinGossipOf(ctx, addr)
	}
	return cmp.Or(refusal, last)
}

// joinAt joins the cluster of the coordinator at addr, in two requests. The first makes this node a non-voter, which
// receives the log. The second makes it a voter, once it has everything that was acknowledged before the first request.
func (n *Node) joinAt(ctx context.Context, addr string) error {
	q := n.joinRequest(n.Consensus.Cluster())
	r, err := n.requestJoin(ctx, addr, q)
	if err != nil {
		return err
	}
	n.updatePeers(r.Coordinators)
	n.checkLeaderAddress(ctx, r.Coordinators)
	if r.Voter {
		return nil
	}
	if err := n.Consensus.WithholdVote(r.Index); err != nil {
		return err
	}
	if err := n.Consensus.Enter(r.Cluster); err != nil {
		return err
	}
	if err := n.catchUp(ctx, r.Index); err != nil {
		return err
	}
	q.Cluster = r.Cluster
	q.Vote = true
	if _, err = n.requestJoin(ctx, addr, q); err == nil {
		n.Log.Info("became a voter in the cluster", "index", r.Index)
	}
	return err
}

// joinRequest returns this node's join request. The argument names the cluster whose log the node has, and is empty if
// the node has no log.
func (n *Node) joinRequest(cluster string) wire.JoinRequest {
	return wire.JoinRequest{ID: n.ID, HTTP: n.HTTPAddr, Raft: n.RaftAddr, Level: n.Level, Cluster: cluster}
}

// requestJoin sends a join request to the coordinator at an address, which forwards it to its
// leader.
func (n *Node) requestJoin(ctx context.Context, addr string, q wire.JoinRequest) (wire.JoinReply, error) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	return n.olderClient(addr).JoinCluster(ctx, q)
}

// catchUp waits until the log is applied up to index, and then copies the missing blobs.
func (n *Node) catchUp(ctx context.Context, index uint64) error {
	limit, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	ticker := time.NewTicker(catchUpTick)
	defer ticker.Stop()
	for {
		if _, applied := n.Consensus.LogIndexes(); applied >= index {
			break
		}
		select {
		case <-limit.Done():
			return fmt.Errorf("wait for the log up to entry %d: %w", index, limit.Err())
		case <-ticker.C:
		}
	}
	return n.SyncBlobs(ctx)
}

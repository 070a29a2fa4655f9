package membership

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/support/sleep"
)

// handOverInterval is the time between two checks of the leader's health.
const handOverInterval = 500 * time.Millisecond

// Health holds the checks that decide whether this coordinator is fit to lead.
type Health struct {
	CheckIndex func() error  // fails while the attempt index is being rebuilt
	DiskFault  func() error  // fails while writes stall or fail; it never blocks
	StuckAfter time.Duration // how long a leader may make no progress
}

// HandOver returns the service that makes an unfit leader give up its leadership. If no other voter is fit, the leader
// stays. The checks run in two goroutines, because transferWhileUnfit can block on a stalled disk.
func (n *Node) HandOver(h Health) service.Service {
	return service.Service{Run: []func(context.Context){
		func(ctx context.Context) { n.transferWhileUnfit(ctx, h) },
		func(ctx context.Context) { n.stepDownWhileStuck(ctx, h) },
	}}
}

// transferWhileUnfit transfers the leadership if Raft still works but the disk is full or the attempt index is being
// rebuilt.
func (n *Node) transferWhileUnfit(ctx context.Context, h Health) {
	for sleep.For(ctx, handOverInterval) {
		if !n.Consensus.IsLeader() || !n.Consensus.CaughtUp() {
			continue
		}
		reason := h.CheckIndex()
		if n.DiskFull() {
			reason = errors.New("its disk is full")
		}
		if reason == nil {
			continue
		}
		if err := n.transferToFitVoter(ctx); err != nil && ctx.Err() == nil {
			n.Log.Warn("the leader could not transfer the leadership", "reason", reason, "error", err)
		}
	}
}

// transferToFitVoter transfers the leadership to a voter that has a healthy disk and a current attempt index, if there
// is one. The voter must also have caught up with the Raft log, because a voter with a stale state would wrongly report
// its attempt index as current.
func (n *Node) transferToFitVoter(ctx context.Context) error {
	applied := n.State.Read().Index()
	if !sleep.For(ctx, successorInterval) { // give followers time to reach that index; under constant writes, they always lag a little
		return ctx.Err()
	}
	for id, s := range fitToLead(n.queryStatus(ctx, n.otherVoters())) {
		if s.Index >= applied {
			_, err := n.TransferLeadership(ctx, id)
			return err
		}
	}
	return nil
}

// stepDownWhileStuck gives up the leadership if the disk is faulty or the leader makes no progress. It cannot use a
// transfer, which needs both a working disk and a working leader.
func (n *Node) stepDownWhileStuck(ctx context.Context, h Health) {
	var last consensus.Progress
	for sleep.For(ctx, handOverInterval) {
		term := n.Consensus.Term()
		if !n.Consensus.IsLeader() {
			continue
		}
		applied, waiting := n.Consensus.Backlog()
		awaitsMigration := featurelevel.IsOutdated(n.State.Read().Level()) // the next leader would wait too
		stuck := last.Update(term, applied, waiting || (!n.Serves() && !awaitsMigration))
		reason := h.DiskFault()
		if reason == nil && stuck > h.StuckAfter {
			reason = fmt.Errorf("no log entry was applied for %v", h.StuckAfter)
		}
		if reason != nil && n.othersHaveHealthyQuorum(ctx) {
			n.Consensus.Abdicate(term) // abdicate before logging, because logging may block on the stalled disk
			n.Log.Error("this coordinator has given up the leadership", "reason", reason)
		}
	}
}

// othersHaveHealthyQuorum reports whether the other voters could elect a leader and commit without this node. If their disks are
// slow too, an election would only add to the delay.
func (n *Node) othersHaveHealthyQuorum(ctx context.Context) bool {
	others := n.otherVoters()
	healthy := 0
	for _, s := range n.queryStatus(ctx, others) {
		if hasHealthyDisk(s) {
			healthy++
		}
	}
	return healthy > (len(others)+1)/2
}

// HealthyPeerURL returns the base URL of another voter whose disk is healthy, or an empty string if there is none.
func (n *Node) HealthyPeerURL(ctx context.Context) string {
	for id, s := range n.queryStatus(ctx, n.otherVoters()) {
		if hasHealthyDisk(s) {
			return "http://" + n.AddrOf(id)
		}
	}
	return ""
}

func (n *Node) otherVoters() []string {
	voters, _ := n.Consensus.Voters() // an error means that Raft is shutting down
	return slices.DeleteFunc(voters, func(id string) bool { return id == n.ID })
}

func hasHealthyDisk(s wire.StatusReply) bool { return !s.DiskFull && !s.DiskSlow }

// fitToLead returns the replies of the coordinators that have a healthy disk and are not rebuilding their attempt index.
func fitToLead(replies map[string]wire.StatusReply) map[string]wire.StatusReply {
	fit := maps.Clone(replies)
	maps.DeleteFunc(fit, func(_ string, s wire.StatusReply) bool { return s.RebuildingIndex || !hasHealthyDisk(s) })
	return fit
}

package membership

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

const (
	// countInterval is the time between two counts of the coordinators while no leader works.
	countInterval = 500 * time.Millisecond
	// statusTimeout bounds the wait for a coordinator's response. A frozen coordinator accepts connections but never
	// responds.
	statusTimeout = 500 * time.Millisecond
)

// leadership is the condition of a cluster's leader, as far as this node knows.
type leadership int

const (
	leaderWorks   leadership = iota
	leaderUnknown            // an election is in progress, or impossible
	leaderElected            // this node was elected, but does not serve yet
	leaderStalled            // this node leads, but cannot commit
)

// countMajority counts the responsive voters whenever this node knows no working leader. It runs until ctx ends. It polls the
// voters because gossip takes several seconds to detect a failure.
func (n *Node) countMajority(ctx context.Context) {
	defer n.majority.Store(nil)
	for ctx.Err() == nil {
		term := n.Consensus.LeaderTerm() // get this before reading the leader, so that no change is missed
		leader := n.checkLeadership()
		if leader == leaderWorks {
			n.majority.Store(nil)
			select {
			case <-ctx.Done():
			case <-term.Done():
			case <-time.After(countInterval):
			}
			continue
		}
		voters, err := n.Consensus.Voters()
		if err != nil { // Raft is shutting down
			return
		}
		m := n.countCoordinators(ctx, voters, leader)
		if m != nil {
			m.Stall = n.Consensus.Stall()
		}
		n.majority.Store(m)
		sleep.For(ctx, countInterval)
	}
}

// checkLeadership returns the leader's condition.
func (n *Node) checkLeadership() leadership {
	id, _ := n.Consensus.Leader()
	switch {
	case id == "":
		return leaderUnknown
	case n.Consensus.Stall() != nil:
		return leaderStalled
	case id == n.ID && !n.Serves():
		return leaderElected
	}
	return leaderWorks
}

// countCoordinators polls all voters concurrently. If this node was elected, it returns nil unless a quorum is lacking,
// because the node may only be replaying its log. A voter with a full disk can still vote, but cannot store the leader's first entry.
func (n *Node) countCoordinators(ctx context.Context, ids []string, leader leadership) *Majority {
	others := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return id == n.ID })
	replies := n.queryStatus(ctx, others)
	m := &Majority{Up: len(ids) - len(others) + len(replies), Voters: len(ids), Excluded: len(others) == len(ids)}
	if n.DiskFull() && len(others) < len(ids) {
		m.Full = append(m.Full, n.ID)
	}
	for id, s := range replies {
		m.Others = append(m.Others, id)
		followsOther := s.Leader != "" && s.Leader != n.ID
		if followsOther && len(s.Peers) > 1 { // a coordinator that has lost its data may lead a cluster of its own
			m.Excluded = true
			m.OtherLeader = s.Leader
		}
		if s.DiskFull {
			m.Full = append(m.Full, id)
		}
	}
	slices.Sort(m.Full)
	if leader == leaderElected && m.HasQuorum() {
		return nil
	}
	return m
}

// queryStatus requests the status of the given coordinators concurrently. It omits those that do not respond in time.
func (n *Node) queryStatus(ctx context.Context, ids []string) map[string]wire.StatusReply {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	var mu sync.Mutex
	var calls sync.WaitGroup
	replies := map[string]wire.StatusReply{}
	for _, id := range ids {
		addr := n.AddrOf(id)
		if addr == "" {
			continue
		}
		calls.Go(func() {
			if s, err := n.ClientFor(addr).Status(ctx); err == nil && s.Node == id {
				mu.Lock()
				defer mu.Unlock()
				replies[id] = s
			}
		})
	}
	calls.Wait()
	return replies
}

// Majority describes how many voters respond while no leader serves.
type Majority struct {
	Up     int      // number of responding voters, including this coordinator
	Voters int      // 0 if this coordinator belongs to no cluster yet
	Full   []string // IDs of the voters whose disk is full, which cannot store log entries
	Others []string // IDs of the other responding voters
	// Excluded means that the cluster may work without this coordinator: it is not a voter, or a voter follows another leader.
	Excluded    bool
	OtherLeader string // the leader that another voter follows; empty if none does
	Stall       error  // why this coordinator commits nothing although it leads; nil otherwise
}

// HasQuorum reports whether enough voters respond and can write.
func (m Majority) HasQuorum() bool { return m.Up-len(m.Full) > m.Voters/2 }

// Reason explains why there is no working leader.
func (m Majority) Reason() string {
	needed := m.Voters/2 + 1
	switch {
	case m.Voters == 0:
		return "no leader is known: this coordinator has not joined a cluster yet"
	case m.OtherLeader != "":
		return fmt.Sprintf("no leader is known: other coordinators follow %s, but this one does not yet; "+
			"if this lasts, check its disk and its Raft port", m.OtherLeader)
	case m.Up < needed:
		return fmt.Sprintf("%d of %d coordinators up, %d needed", m.Up, m.Voters, needed)
	}
	if !m.HasQuorum() {
		return fmt.Sprintf("%d of %d coordinators up, %d needed that can write: the disk of %s is full", m.Up, m.Voters, needed, strings.Join(m.Full, ", "))
	}
	if m.Stall != nil {
		return fmt.Sprintf("%d of %d coordinators up, but %v", m.Up, m.Voters, m.Stall)
	}
	return fmt.Sprintf("no leader is known: an election is in progress, and %d of %d coordinators are up", m.Up, m.Voters)
}

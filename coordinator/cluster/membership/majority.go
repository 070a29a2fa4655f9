package membership

import (
	"context"
	"slices"
	"sync"
	"time"

	"cohort/coordinator/api/routes"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

const (
	// countInterval is the time between two counts of the coordinators while no leader is known.
	countInterval = 500 * time.Millisecond
	// statusTimeout bounds the wait for a coordinator's answer. One that is frozen accepts connections.
	statusTimeout = 500 * time.Millisecond
)

// countMajority counts the coordinators that answer while this node knows no leader, until ctx ends.
// Gossip would need some seconds to notice that one is gone.
func (n *Node) countMajority(ctx context.Context) {
	for {
		term := n.Consensus.LeaderTerm() // before the leader is read, so that no change is missed
		if id, _ := n.Consensus.Leader(); id == "" {
			n.majority.Store(n.countCoordinators(ctx))
			if !sleep.For(ctx, countInterval) {
				return
			}
			continue
		}
		n.majority.Store(nil)
		select {
		case <-ctx.Done():
			return
		case <-term.Done():
		}
	}
}

// countCoordinators asks all voters at once whether they answer. It returns nil while raft is stopping.
func (n *Node) countCoordinators(ctx context.Context) *routes.Majority {
	ids, err := n.Consensus.Voters()
	if err != nil {
		return nil
	}
	others := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return id == n.ID })
	replies := n.queryStatus(ctx, others)
	m := &routes.Majority{Up: len(ids) - len(others) + len(replies), Voters: len(ids)}
	if n.DiskFull() && len(others) < len(ids) {
		m.Full = append(m.Full, n.ID)
	}
	for id, s := range replies {
		if s.DiskFull {
			m.Full = append(m.Full, id)
		}
	}
	slices.Sort(m.Full)
	return m
}

// queryStatus asks coordinators at once how they are. Those that do not answer in time are left out.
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

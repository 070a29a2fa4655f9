package worker

import (
	"fmt"
	"time"
)

// longestRound bounds a round of the loop that registers the node and renews its leases. Whether a coordinator answers
// or not, its calls end by deadlines of seconds.
const longestRound = time.Minute

// noteRound notes that such a round begins.
func (n *Node) noteRound() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.lastRound = time.Now()
}

// Live returns an error if the node no longer looks for its coordinators, so that only a restart helps. A coordinator
// that can't be reached is no such case.
func (n *Node) Live() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if silence := time.Since(n.lastRound); !n.lastRound.IsZero() && silence > longestRound {
		return fmt.Errorf("worker %s is stuck: it has not tried to contact its coordinators for %v", n.cfg.ID, silence.Round(time.Second))
	}
	return nil
}

// CheckReady returns an error until the node has registered, and again once it drains. Losing contact with the
// coordinators is not an error, because the node's replicas keep serving.
func (n *Node) CheckReady() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.draining {
		return fmt.Errorf("worker %s is shutting down", n.cfg.ID)
	}
	select {
	case <-n.ready:
		return nil
	default:
		return fmt.Errorf("worker %s has not registered with a coordinator yet", n.cfg.ID)
	}
}

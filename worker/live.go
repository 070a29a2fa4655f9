package worker

import (
	"fmt"
	"time"
)

// maxLoopIteration is the maximum duration of one iteration of the loops that register the node and renew its leases.
// Their calls time out within seconds, so a longer iteration means that the node is stuck.
const maxLoopIteration = time.Minute

// markLoopIteration records the start of an iteration of the registration or renewal loop.
func (n *Node) markLoopIteration() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.lastIteration = time.Now()
}

// Live returns an error if the node has stopped trying to contact its coordinators and must be restarted. An
// unreachable coordinator is not an error.
func (n *Node) Live() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if silence := time.Since(n.lastIteration); !n.lastIteration.IsZero() && silence > maxLoopIteration {
		return fmt.Errorf("worker %s is stuck: it has not tried to contact its coordinators for %v", n.cfg.ID, silence.Round(time.Second))
	}
	return nil
}

// CheckReady returns an error if the node has not registered yet or is draining. Losing contact with the coordinators
// is not an error, because the node's replicas keep serving.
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

// CheckHasGPU returns an error if the node found no GPU when it started. A suspended GPU counts as found.
func (n *Node) CheckHasGPU() error {
	switch {
	case len(n.cfg.GPUs) > 0:
		return nil
	case n.cfg.noGPUReason != nil:
		return fmt.Errorf("worker %s has no GPU: %w", n.cfg.ID, n.cfg.noGPUReason)
	default:
		return fmt.Errorf(`worker %s has no GPU: check that its binary was built with "make build-gpu"`, n.cfg.ID)
	}
}

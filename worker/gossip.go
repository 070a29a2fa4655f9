package worker

import (
	"context"
	"sync"

	"cohort/coordinator/cluster/gossip"
	"cohort/coordinator/wire"
)

// gossipClient makes the worker a member of the coordinators' gossip pool, so that they detect its death before its
// lease expires. A node's client is nil if gossip is disabled, so setCoordinators and close accept a nil receiver.
type gossipClient struct {
	gossip *gossip.Gossip
	mu     sync.Mutex // guards the fields below
	addrs  []string   // gossip addresses of the coordinators
}

// startGossip starts gossip if it is configured, and keeps trying to join the pool in the background.
func (n *Node) startGossip(ctx context.Context) error {
	if n.cfg.Gossip == nil {
		return nil
	}
	c := *n.cfg.Gossip
	c.Name = n.cfg.ID
	c.Logger = n.log
	c.Meta = gossip.Meta{Role: string(wire.RoleWorker), Version: n.cfg.Version}
	g, err := gossip.New(c)
	if err != nil {
		return err
	}
	n.gossipClient = &gossipClient{gossip: g}
	n.wg.Go(func() {
		if n.Ready(ctx) == nil { // wait for registration, which provides the addresses to join
			g.KeepJoining(ctx, func() []string { return n.missingCoordinators(ctx) })
		}
	})
	return nil
}

// missingCoordinators returns the gossip addresses to join, or nil if a coordinator is already in the pool. It asks the
// API for the current addresses, because all coordinators may have moved since the worker registered.
func (n *Node) missingCoordinators(ctx context.Context) []string {
	known := n.gossipClient.joinAddresses()
	if len(known) == 0 || n.cfg.ListCoordinators == nil {
		return known
	}
	ctx, cancel := context.WithTimeout(ctx, reportWait)
	defer cancel()
	all, _ := n.cfg.ListCoordinators(ctx) // on error, fall back to the known addresses
	var current []string
	for _, c := range all {
		if c.Alive && c.Gossip != "" {
			current = append(current, c.Gossip)
		}
	}
	if len(current) == 0 {
		return known
	}
	n.gossipClient.setCoordinators(current)
	return current
}

// setCoordinators sets the coordinators' gossip addresses.
func (g *gossipClient) setCoordinators(addrs []string) {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.addrs = addrs
}

// joinAddresses returns the coordinators' addresses, or nil if a coordinator is already a member of the gossip pool.
func (g *gossipClient) joinAddresses() []string {
	for _, m := range g.gossip.Members() {
		if m.Role == string(wire.RoleCoordinator) {
			return nil
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.addrs
}

func (g *gossipClient) close() error {
	if g == nil {
		return nil
	}
	return g.gossip.Close()
}

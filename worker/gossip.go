package worker

import (
	"context"
	"sync"

	"cohort/coordinator/cluster/gossip"
	"cohort/coordinator/wire"
)

// gossipClient makes the worker a member of the coordinators' gossip. They notice there that it has
// died before its lease ends. It is nil if the worker does not gossip; setCoordinators and close
// allow that.
type gossipClient struct {
	gossip *gossip.Gossip
	mu     sync.Mutex // guards below
	addrs  []string   // gossip addresses of the coordinators
}

// startGossip joins the gossip if the configuration has one. It keeps trying in the background.
func (n *Node) startGossip(ctx context.Context) error {
	if n.cfg.Gossip == nil {
		return nil
	}
	c := *n.cfg.Gossip
	c.Name, c.Logger = n.cfg.ID, n.log
	c.Meta = gossip.Meta{Role: string(wire.RoleWorker), Version: n.cfg.Version}
	g, err := gossip.New(c)
	if err != nil {
		return err
	}
	n.gossipClient = &gossipClient{gossip: g}
	n.wg.Go(func() {
		if n.Ready(ctx) == nil { // the registration provides the addresses to join
			g.KeepJoining(ctx, func() []string { return n.missingCoordinators(ctx) })
		}
	})
	return nil
}

// missingCoordinators returns the gossip addresses to join. The addresses from the registration are obsolete
// if all coordinators have moved since, so it asks for the current addresses.
func (n *Node) missingCoordinators(ctx context.Context) []string {
	known := n.gossipClient.joinAddresses()
	if len(known) == 0 || n.cfg.ListCoordinators == nil {
		return known
	}
	ctx, cancel := context.WithTimeout(ctx, reportWait)
	defer cancel()
	all, _ := n.cfg.ListCoordinators(ctx) // after an error, the known addresses are tried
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

// setCoordinators sets the addresses at which the coordinators gossip.
func (g *gossipClient) setCoordinators(addrs []string) {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.addrs = addrs
}

// joinAddresses returns the coordinators' addresses if no coordinator is a member of the gossip
// yet, else nil.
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

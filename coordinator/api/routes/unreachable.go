package routes

import (
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/wire"
)

// describeUnreachable returns the reason why the leader cannot connect to a worker's address, or nil if there is no
// known problem. key is the address's configuration key.
func (a *api) describeUnreachable(worker, key, addr string) []string {
	addr, _, _ = strings.Cut(addr, "/") // the address of a replica has a path
	if err := a.Workers.ConnectError(worker, addr); err != nil {
		return []string{fmt.Sprintf("the leader cannot reach worker %s at %s (%s port): %v", worker, addr, key, err)}
	}
	return nil
}

// unreachablePorts describes the unreachable addresses of a worker that runs the given tasks.
func (a *api) unreachablePorts(n *wire.Node, tasks []*wire.Task) []string {
	if n.Status == wire.NodeDown {
		return nil
	}
	all := a.describeUnreachable(n.ID, "listen", n.Addr)
	for _, k := range tasks {
		all = append(all, a.describeUnreachable(n.ID, "serve", k.Addr)...)
	}
	return slices.Compact(all) // the replicas of a worker share one port
}

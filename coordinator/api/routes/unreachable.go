package routes

import (
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// maxUnreachable is the maximum number of addresses that a job's warning lists.
const maxUnreachable = 3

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

// unreachableWarning lists the unreachable addresses that a job depends on: those of its replicas, and those of the
// workers in its distributed training. It returns "" if there are none.
func (a *api) unreachableWarning(v *state.View, j *wire.Job) string {
	if j.Status.Final() {
		return ""
	}
	var all []string
	for _, n := range v.Nodes(nil) {
		for _, k := range v.TasksOf(nil, n.ID) {
			if k.Job != j.ID {
				continue
			}
			all = append(all, a.describeUnreachable(n.ID, "serve", k.Addr)...)
			if s, ok := v.Stage(nil, k.Job, k.Stage); ok && (s.Run == jobfile.Gang || s.Run == jobfile.Elastic) {
				all = append(all, a.describeUnreachable(n.ID, "listen", n.Addr)...)
			}
		}
	}
	slices.Sort(all)
	all = slices.Compact(all)
	if len(all) == 0 {
		return ""
	}
	if len(all) > maxUnreachable {
		all = append(all[:maxUnreachable], fmt.Sprintf("%d more addresses are unreachable", len(all)-maxUnreachable))
	}
	return strings.Join(append(all, wire.UnreachableAdvice), "; ")
}

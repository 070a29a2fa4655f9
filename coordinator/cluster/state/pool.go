package state

import (
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/wire"
)

// NodesIn lists the workers of a pool by ID. The workers without a pool form the pool "".
func (v *View) NodesIn(w *Watch, pool string) []*wire.Node {
	return slices.DeleteFunc(v.Nodes(w), func(n *wire.Node) bool { return n.Pool != pool })
}

// NodesFor lists the workers of the pool in which a stage runs.
func (v *View) NodesFor(w *Watch, s *wire.Stage) []*wire.Node { return v.NodesIn(w, v.poolOf(s)) }

func (v *View) poolOf(s *wire.Stage) string {
	if j, ok := v.Job(nil, s.Job); ok && !s.LeavesPool {
		return j.Pool
	}
	return ""
}

func isReady(n *wire.Node) bool { return n.Status == wire.NodeReady }

func (v *View) hasReadyWorker(pool string) bool {
	return slices.ContainsFunc(v.NodesIn(nil, pool), isReady)
}

// InheritedPool returns the pool of a job that repeats an earlier job's training. It is "" if the earlier job's pool has no ready
// worker, because that pool may be gone for good, and no user can edit the job file.
func (v *View) InheritedPool(earlier *wire.Job) string {
	if v.hasReadyWorker(earlier.Pool) {
		return earlier.Pool
	}
	return ""
}

// listPools returns the sorted names of the workers' pools, without "".
func (v *View) listPools() (pools []string) {
	for _, n := range v.Nodes(nil) {
		if n.Pool != "" {
			pools = append(pools, n.Pool)
		}
	}
	slices.Sort(pools)
	return slices.Compact(pools)
}

// nameWorker returns the noun for a worker of a pool, such as "worker of pool gpu". It is "worker" in a cluster without pools.
func (v *View) nameWorker(pool string) string {
	switch {
	case pool != "":
		return "worker of pool " + pool
	case len(v.listPools()) > 0:
		return "worker without a pool"
	}
	return "worker"
}

// PoolWarning returns the warning for a new job whose pool has no ready worker, or else "". Without any pool, there is no warning.
func (v *View) PoolWarning(pool string) string {
	others := slices.DeleteFunc(v.listPools(), func(other string) bool { return other == pool })
	if v.hasReadyWorker(pool) || (pool == "" && len(others) == 0) {
		return ""
	}
	list := "there are no other pools"
	if len(others) > 0 {
		list = "other pools: " + strings.Join(others, ", ")
	}
	return fmt.Sprintf("no %s is ready, so the job waits until such a worker starts (%s)", v.nameWorker(pool), list)
}

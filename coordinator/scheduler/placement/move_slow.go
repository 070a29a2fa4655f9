package placement

import (
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// busyMemory is how long a node's other work still explains a slow replica after that work has ended, in milliseconds.
// It exceeds the time for which the gateways report a measurement.
const busyMemory = 60_000

// isBusy reports whether a node runs a task other than a replica.
func (m *mover) isBusy(node string) bool {
	return slices.ContainsFunc(m.v.TasksOf(nil, node), func(k *wire.Task) bool { return k.Stage != state.ServeStage })
}

// replaceSlow handles the first slow replica, and reports whether it has made a decision. If no other work on the
// replica's worker explains the delay, the worker is suspended, which then moves its replicas. If the worker is only
// busy or cannot be suspended, the replica moves to a free worker if there is one.
func (m *mover) replaceSlow(s *wire.Stage, replicas []*wire.Task) bool {
	index := slices.IndexFunc(replicas, func(k *wire.Task) bool { return m.slow[k.Addr] })
	if index < 0 {
		return false
	}
	slow := replicas[index]
	if !m.hasOtherWork(slow) {
		fault := wire.NodeFault{
			Evidence: wire.EvidenceSuspicion,
			Reason:   "its replica " + slow.ID + " responds much more slowly than the others",
		}
		if d, ok := Suspend(m.v, slow.Node, fault); ok {
			m.decisions = append(m.decisions, d)
			return true
		}
	}

	// The target must be a stable, idle node that has neither a replica of this version nor a slow replica.
	unfit := places{}
	for _, k := range replicas {
		unfit.add(k.Node, k.Granted)
	}
	for node, a := range m.current.arrivals {
		if m.isBusy(node) || m.hasSlowReplica(node) || !m.isStable(a) {
			unfit.add(node, wire.Resources{})
		}
	}
	return m.move(s, slow, unfit)
}

// hasOtherWork reports whether the worker of replica k has recently been busy, or has another replica that receives
// traffic.
func (m *mover) hasOtherWork(k *wire.Task) bool {
	if m.now < m.current.arrivals[k.Node].busyUntil {
		return true
	}
	withTraffic := map[string]bool{}
	for _, d := range m.v.Deployments(nil) {
		for _, r := range d.Routes {
			withTraffic[d.Jobs[r.Version]] = true
		}
	}
	return slices.ContainsFunc(m.v.TasksOf(nil, k.Node), func(other *wire.Task) bool {
		return other.ID != k.ID && withTraffic[other.Job]
	})
}

// hasSlowReplica reports whether a node runs a slow replica of any model.
func (m *mover) hasSlowReplica(node string) bool {
	return slices.ContainsFunc(m.v.TasksOf(nil, node), func(k *wire.Task) bool { return m.slow[k.Addr] })
}

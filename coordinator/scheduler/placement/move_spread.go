package placement

import (
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

const (
	// spreadInterval is the time between comparisons of the nodes while no replica moves, in milliseconds.
	spreadInterval = 2_000
	// faultMemory is how long spreadModels avoids a node that had a slow or unreachable replica, in milliseconds. Such a
	// replica leaves its node, and spreadModels would otherwise bring it back at once.
	faultMemory = 10 * 60_000
	// maxMoving is the number of unfinished moves at which spreadModels waits. It limits how many models load at the same
	// time, and how many replicas are sent to a worker that cannot run them.
	maxMoving = 8
)

// spreadModels evens out the nodes' total numbers of replicas. It yields to all other moves, and does not move the
// replicas of a model during its rollout.
func (m *mover) spreadModels() {
	if len(m.decisions) > 0 {
		m.current.spreadAt = m.now // compare the nodes as soon as these decisions are applied
		return
	}
	if m.now < m.current.spreadAt {
		return
	}
	m.current.spreadAt = m.now + spreadInterval
	for _, d := range m.v.Deployments(nil) {
		if d.Next != 0 {
			continue
		}
		for _, job := range lastingJobs(d) {
			if m.moving >= maxMoving || !m.isUneven() {
				return
			}
			m.spreadVersion(job)
		}
	}
}

// isUneven reports whether a usable node has at least moveMargin more replicas than another usable node.
func (m *mover) isUneven() bool {
	plan := m.planner()
	var loads []int
	for _, n := range plan.nodes {
		loads = append(loads, plan.servingLoad()[n.ID])
	}
	return len(loads) > 0 && slices.Max(loads)-slices.Min(loads) >= moveMargin
}

// spreadVersion moves at most one replica of a serve job to a less crowded node. It does nothing while a replica of the
// job is starting or moving.
func (m *mover) spreadVersion(job string) {
	s, ok := m.v.Stage(nil, job, state.ServeStage)
	replicas := m.v.Tasks(nil, job, state.ServeStage)
	isUnsettled := func(k *wire.Task) bool { return !k.Serves() || k.Replaces != "" }
	if !ok || slices.ContainsFunc(replicas, isUnsettled) {
		return
	}
	load := m.planner().servingLoad()
	slices.SortStableFunc(replicas, func(a, b *wire.Task) int { return load[b.Node] - load[a.Node] }) // most crowded first
	for _, k := range replicas {
		if moved := m.move(s, k, m.unfitForSpreading(s, k)); moved {
			return
		}
	}
}

// unfitForSpreading returns the nodes to which spreadVersion must not move replica k of stage s. A target needs fewer
// replicas of the same version too, because keeping a version's replicas apart matters more than an even load.
func (m *mover) unfitForSpreading(s *wire.Stage, k *wire.Task) places {
	load := m.planner().servingLoad()
	ofVersion := m.planner().countReplicas(s)
	unfit := places{}
	for node, a := range m.current.arrivals {
		isEmptier := load[node] <= load[k.Node]-moveMargin && ofVersion[node] < ofVersion[k.Node]
		if !isEmptier || m.now < a.avoidUntil || !m.isStable(a) {
			unfit.add(node, wire.Resources{})
		}
	}
	return unfit
}

// hasFaultyReplica reports whether a node runs a slow or unreachable replica of any model.
func (m *mover) hasFaultyReplica(node string) bool {
	if len(m.slow) == 0 && len(m.unreachable) == 0 {
		return false
	}
	return slices.ContainsFunc(m.v.TasksOf(nil, node), func(k *wire.Task) bool { return m.slow[k.Addr] || m.unreachable[k.Addr] })
}

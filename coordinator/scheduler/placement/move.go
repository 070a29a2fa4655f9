package placement

import (
	"maps"
	"math"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// How long moves of replicas wait, in milliseconds.
const (
	steadyTime    = 5_000       // a worker is ready for so long before replicas are evened out onto it
	longestSteady = 10 * 60_000 // likewise, for one that comes and goes: the time doubles with each return
	bothServe     = 1_000       // the old replica goes on beside the new one, until every gateway knows that one
)

// levelMoves is the feature level from which on replicas move.
const levelMoves = 8

// Moves is what the leader remembers between two calls of MoveReplicas. A new leader starts with the
// zero value.
type Moves struct {
	arrivals map[string]arrival     // by node
	ready    map[wire.TokenOf]int64 // since when a replica that is to take another's place is ready
}

// arrival is when a node became ready.
type arrival struct {
	session string
	ready   bool
	since   int64
	wait    int64 // from since on, until the node counts as steady
}

// MoveReplicas decides which replicas of models move to other nodes. One moves by a second one that
// starts beside it; when that has been ready for a moment, the first one ends. now is the leader's
// clock in Unix milliseconds. unreachable has the addresses of replicas that do not answer the
// coordinators. next is the earliest time at which there is more to do, or 0.
//
// A replica moves away from a node that drains, and from one that is ready but has two replicas of
// its version more than another node. If no replica of a version can be reached, another one starts
// at once: the leases of their nodes may last for seconds.
func MoveReplicas(v *state.View, now int64, unreachable map[string]bool, last Moves) (decisions []Decision, next int64, current Moves) {
	m := &mover{v: v, now: now, next: math.MaxInt64, unreachable: unreachable, last: last}
	m.current = Moves{arrivals: map[string]arrival{}, ready: map[wire.TokenOf]int64{}}
	m.noteArrivals()
	if v.Level() >= levelMoves {
		for _, d := range v.Deployments(nil) {
			for _, version := range slices.Sorted(maps.Keys(d.Jobs)) {
				if s, ok := v.Stage(nil, d.Jobs[version], state.ServeStage); ok && !s.Status.Final() {
					m.moveOf(s, version == d.Next)
				}
			}
		}
	}
	if m.next == math.MaxInt64 {
		m.next = 0
	}
	return m.decisions, m.next, m.current
}

// mover holds what one call of MoveReplicas knows and decides.
type mover struct {
	v             *state.View
	now, next     int64
	unreachable   map[string]bool
	last, current Moves
	plan          *planner // made when it is first needed
	decisions     []Decision
}

// isDue reports whether a time has come. If it has not, MoveReplicas' next is no later than it.
func (m *mover) isDue(when int64) bool {
	if when > m.now {
		m.next = min(m.next, when)
	}
	return when <= m.now
}

// noteArrivals notes since when nodes are ready. One that has come back waits twice as long as before.
func (m *mover) noteArrivals() {
	for _, n := range m.v.Nodes(nil) {
		a, known := m.last.arrivals[n.ID]
		ready := n.Status == wire.NodeReady
		switch {
		case !known:
			a = arrival{since: m.now, wait: steadyTime}
		case ready && (!a.ready || a.session != n.Session):
			if a.wait = min(2*a.wait, longestSteady); m.now-a.since > longestSteady {
				a.wait = steadyTime
			}
			a.since = m.now
		}
		a.session, a.ready = n.Session, ready
		m.current.arrivals[n.ID] = a
	}
}

// moveOf decides on the replicas of one version. comes reports whether the version is on its way:
// its replicas stay where they are, since its rollout waits for all of them.
func (m *mover) moveOf(s *wire.Stage, comes bool) {
	tasks := m.v.Tasks(nil, s.Job, s.Name)
	moving, failing := false, false
	for _, k := range tasks {
		if k.Replaces != "" {
			m.endReplaced(k)
			moving, failing = moving || k.Failures == 0, failing || k.Failures > 0
		}
	}
	if moving {
		return // one at a time
	}
	stay := slices.DeleteFunc(state.WantedReplicas(tasks), func(k *wire.Task) bool {
		return k.Status != wire.Running || slices.ContainsFunc(tasks, func(o *wire.Task) bool { return o.Replaces == k.ID })
	})
	if !m.leaveDraining(s, stay) && !m.replaceUnreachable(s, stay) && !comes && !failing {
		m.evenOut(s, stay)
	}
}

// endReplaced ends the replica whose place another one takes, once that one serves and the gateways
// know it, or as soon as it serves if the old one does not answer any more. If the new one is on a
// node that drains, it is placed again.
func (m *mover) endReplaced(k *wire.Task) {
	if n, ok := m.v.Node(nil, k.Node); ok && k.Status == wire.Running && n.Status == wire.NodeDraining {
		m.release(k)
		return
	}
	old, ok := m.v.Task(nil, k.Replaces)
	if !ok || !k.Serves() || m.unreachable[k.Addr] {
		return
	}
	since, known := m.last.ready[tokenOf(k)]
	if !known {
		since = m.now
	}
	m.current.ready[tokenOf(k)] = since
	if !old.Serves() || m.unreachable[old.Addr] || m.isDue(since+bothServe) {
		m.release(old)
	}
}

func (m *mover) release(k *wire.Task) {
	m.decisions = append(m.decisions, Decision{wire.CmdReleaseTasks, wire.ReleaseTasks{
		Tasks: []wire.TokenOf{tokenOf(k)}, Cause: wire.CauseDrain,
	}})
}

// leaveDraining moves the first replica that is on a draining node and finds room elsewhere.
func (m *mover) leaveDraining(s *wire.Stage, replicas []*wire.Task) bool {
	for _, k := range replicas {
		if n, ok := m.v.Node(nil, k.Node); ok && n.Status == wire.NodeDraining && m.move(s, k, nil) {
			return true
		}
	}
	return false
}

// replaceUnreachable starts another replica if none can be reached. It leaves out their nodes.
func (m *mover) replaceUnreachable(s *wire.Stage, replicas []*wire.Task) bool {
	nodes := places{}
	for _, k := range replicas {
		if k.Addr == "" || !m.unreachable[k.Addr] {
			return false
		}
		nodes.add(k.Node, k.Granted)
	}
	return len(replicas) > 0 && m.move(s, replicas[0], nodes)
}

// evenOut moves a replica from the node that has the most to one that has at least two fewer, so
// that none ever moves back.
func (m *mover) evenOut(s *wire.Stage, replicas []*wire.Task) {
	on := map[string]int{}
	var from *wire.Task
	for _, k := range replicas {
		if on[k.Node]++; from == nil || on[k.Node] > on[from.Node] {
			from = k
		}
	}
	if from == nil || on[from.Node] < 2 || !from.Serves() {
		return
	}
	unfit := places{}
	for id, a := range m.current.arrivals {
		if on[id] > on[from.Node]-2 || !a.ready || !m.isDue(a.since+a.wait) {
			unfit.add(id, wire.Resources{})
		}
	}
	m.move(s, from, unfit)
}

// move starts a replica that takes the place of k on the node that suits it best, but on none of
// those in unfit. It returns false if no node has room.
func (m *mover) move(s *wire.Stage, k *wire.Task, unfit places) bool {
	if m.plan == nil {
		m.plan = newPlanner(m.v, m.now)
	}
	o, ok := m.plan.bestOffer(s, unfit)
	if !ok || o.node.ID == k.Node {
		return false
	}
	m.plan.countReplicas(s)[o.node.ID]++
	p := m.plan.assignTask(k, s, o)
	m.decisions = append(m.decisions, Decision{wire.CmdMoveReplica, wire.MoveReplica{
		Replica: tokenOf(k), Node: p.Node, Session: p.Session, Granted: p.Granted,
	}})
	return true
}

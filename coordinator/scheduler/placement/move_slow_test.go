package placement_test

import (
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/wire"
)

// slowDown makes the gateways report the replica on a node as slow.
func (m *moving) slowDown(node string) {
	m.slow = map[string]bool{}
	for _, k := range m.Store.Read().TasksOf(nil, node) {
		if k.Serves() {
			m.slow[k.Addr] = true
		}
	}
}

func (m *moving) isSuspended(node string) bool {
	n, _ := m.Store.Read().Node(nil, node)
	return n.Health.Suspension != nil
}

func TestMoveReplicas_SuspendsAnIdleWorkerWithASlowReplica(t *testing.T) {
	m, h := deployTo(t, "n1", "n2")
	m.Node("n3", 4)
	m.slowDown("n1")
	m.pass(h, 10*time.Second)
	m.wants("afterwards", "n2 1, n3 1")
	m.Expect("suspended", true, m.isSuspended("n1"))
	m.Expect("minimum number of ready replicas", 2, m.fewest)
}

func TestMoveReplicas_MovesASlowReplicaOffABusyWorker(t *testing.T) {
	m, h := deployTo(t, "n1", "n2")
	m.Submit("other", 0, schedulertest.Stage("work", jobfile.Batch, 1))
	m.Must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: "other/work/0", Node: "n1", Session: "s"}}})
	work := wire.TaskResult{Task: "other/work/0", Token: m.Index}
	m.slowDown("n1")
	m.pass(h, time.Minute)
	m.wants("without a free worker", "n1 2, n2 1")
	m.Must(wire.CmdTaskResult, work)
	m.Node("n3", 4)
	m.pass(h, 15*time.Second)
	m.wants("with a free worker", "n2 1, n3 1")
	m.Expect("suspended", false, m.isSuspended("n1"))
}

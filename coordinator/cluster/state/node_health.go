package state

import (
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// withoutHealth returns a node without the fields that coordinators below featurelevel.WorkerHealth would not store.
func withoutHealth(n wire.Node) *wire.Node {
	n.Process = ""
	n.Fault = nil
	n.Health = wire.Health{}
	n.GPUs = slices.Clone(n.GPUs)
	for k := range n.GPUs {
		n.GPUs[k].Exclusive = false
		n.GPUs[k].Fault = ""
	}
	return &n
}

// putWithHealth stores a registering node, and carries over the health from its old record. old is nil for a new node.
//
// A worker that reports a fault is suspended. If the worker's process has restarted, the tasks that it lost are
// recorded as a crash. A restart also ends a suspension, unless the worker was suspended on suspicion, because repeated
// crashes may be the reason for that suspicion.
func (t *tx) putWithHealth(n wire.Node, old *wire.Node) {
	n.Health = wire.Health{}
	if old != nil {
		n.Health = old.Health
		n.Health.Interrupted = nil
	}
	isRestart := old != nil && old.Process != n.Process
	suspension := n.Health.Suspension
	if isRestart && suspension != nil && suspension.Evidence != wire.EvidenceSuspicion {
		t.endSuspension(&n.Health)
	}
	t.put(tableNodes, &n)
	if n.Fault != nil {
		_ = t.suspend(&n, *n.Fault) // fails only if the worker is already suspended
	}
	if isRestart {
		t.recordCrash(n.ID, old.Health.Interrupted)
	}
	if followsCrash(&n, old) {
		t.confirmCrash(n.ID, old.Health.Interrupted)
	}
}

// noteInterrupted records the tasks that a worker is about to lose. A draining worker is expected to leave, so its tasks
// are not recorded.
func (t *tx) noteInterrupted(n *wire.Node) {
	if t.level() < featurelevel.WorkerHealth || n.Status != wire.NodeReady {
		return
	}
	var held []string
	for _, task := range listRecords[wire.Task](nil, t.Txn, tableTasks, "node", n.ID) {
		held = append(held, task.ID)
	}
	t.setNode(*n, func(n *wire.Node) { n.Health.Interrupted = held })
	t.recordInterruptions(n)
}

// followsCrash reports whether a registering worker replaces a process that has crashed. old is nil for a new node.
func followsCrash(n, old *wire.Node) bool {
	return old != nil && old.Process != n.Process && !n.CleanStart
}

// loseGroup marks all workers of a crashed process as down. It records their tasks before it releases any, because each of
// those tasks may have caused the crash.
func (t *tx) loseGroup(crashed *wire.Node) {
	workers := t.workersOfProcess(crashed)
	for _, n := range workers {
		t.noteInterrupted(n)
	}
	for _, n := range workers {
		t.setNode(*t.node(n.ID), func(n *wire.Node) {
			n.Status = wire.NodeDown
			n.Reason = "its process crashed"
		})
		t.releaseNode(n.ID, wire.CauseNode)
	}
}

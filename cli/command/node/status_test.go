package node

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestWorkerStatus_ShowsSuspension(t *testing.T) {
	t.Parallel()
	n := wire.Node{ID: "w2", Status: wire.NodeReady}
	n.Health.Suspension = &wire.Suspension{NodeFault: wire.NodeFault{Evidence: wire.EvidenceCheck, Reason: "its disk is full"}}
	if got := workerStatus(wire.NodeView{Node: n}); got != "suspended" {
		t.Errorf("got the status %q, want suspended", got)
	}
}

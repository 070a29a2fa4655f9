package worker

import (
	"context"
	"errors"

	"cohort/coordinator/wire"
	"cohort/worker/task"
)

// ownHealth holds the result of the worker's own checks. The worker reports it by registering again.
type ownHealth struct {
	fault    *wire.NodeFault // nil if the checks pass
	reported *wire.NodeFault // the fault that the coordinator knows about
}

// fault returns the reason why the worker's checks fail, or nil.
func (n *Node) fault() *wire.NodeFault {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.health.fault
}

// checkArithmetic runs the check of the worker's arithmetic, and records a failure.
func (n *Node) checkArithmetic(ctx context.Context) {
	if n.cfg.CheckArithmetic == nil {
		return
	}
	if err := n.cfg.CheckArithmetic(ctx); err != nil && ctx.Err() == nil {
		n.recordWrongArithmetic(err.Error())
	}
}

func (n *Node) recordWrongArithmetic(reason string) {
	n.log.Error("this worker computes wrong results: check its hardware, and restart it", "reason", reason)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.health.fault = &wire.NodeFault{Evidence: wire.EvidenceProof, Reason: "it computes wrong results: " + reason}
}

// checkAfterFailure reports a fault that a task's error has revealed.
func (n *Node) checkAfterFailure(ctx context.Context, err error) {
	wrong, ok := errors.AsType[*task.WrongArithmeticError](err)
	if !ok {
		return
	}
	n.recordWrongArithmetic(wrong.Reason)
	n.mu.Lock()
	session := n.session
	n.mu.Unlock()
	n.register(ctx, session)
}

package state

import (
	"fmt"

	"cohort/coordinator/wire"
)

// failReplica sends a replica that ended by itself back to pending, whatever the cause, with a
// growing pause: another machine may do better, and the other replicas go on serving. The
// rollout reads the number and cause of failures from the task.
func (t *tx) failReplica(k *wire.Task, s *wire.Stage, c wire.TaskResult) {
	if c.Error == "" {
		c.Error, c.Cause = "the replica ended by itself", wire.CauseTask
	}
	t.returnToPending(k, s, c.Cause, c.Error)
	left := t.task(k.ID)
	if left == nil {
		return // its successor has its place
	}
	t.setTask(*left, func(k *wire.Task) {
		k.Failures++
		k.Error, k.Cause = c.Error, c.Cause
		k.Pause = t.now + backoff(k.Failures)
		k.Reason = fmt.Sprintf("failed %d times, tried again after a pause: %s", k.Failures, c.Error)
	})
}

// ownFailure reports whether a task ended because of something that it did itself, not because
// its node, its peers or a person stopped it.
func ownFailure(c wire.TaskResult) bool {
	switch c.Cause {
	case wire.CauseTask, wire.CauseFatal, wire.CauseGate:
		return true
	case wire.CauseNone:
		return c.Error == ""
	case wire.CausePeer, wire.CauseLease, wire.CauseNode, wire.CauseDrain, wire.CauseStopped:
	}
	return false
}

package state

import (
	"fmt"

	"cohort/coordinator/wire"
)

// failReplica returns a failed or exited replica to pending, with exponential backoff. It does so even after a fatal
// error, because another machine may succeed and the other replicas keep serving. The rollout reads the failure count
// and cause from the task.
func (t *tx) failReplica(k *wire.Task, s *wire.Stage, c wire.TaskResult) {
	if c.Error == "" {
		c.Error = "the replica ended by itself"
		c.Cause = wire.CauseTask
	}
	t.returnToPending(k, s, c.Cause, c.Error)
	left := t.task(k.ID)
	if left == nil {
		return // its successor has replaced it
	}
	t.setTask(*left, func(k *wire.Task) {
		k.Failures++
		k.Error = c.Error
		k.Cause = c.Cause
		k.Pause = t.now + backoff(k.Failures)
		k.Reason = fmt.Sprintf("failed %d times, tried again after a pause: %s", k.Failures, c.Error)
	})
}

// ownFailure reports whether a task failed or exited on its own, rather than because of its node, its peers or a user.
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

package state

import (
	"fmt"

	"cohort/coordinator/wire"
)

// failReplica returns a failed or exited replica to pending, with exponential backoff. It does so even after a fatal
// error, because another machine may succeed and the other replicas keep serving. The rollout reads the failure count
// and cause from the task.
func (t *tx) failReplica(task *wire.Task, s *wire.Stage, c wire.TaskResult) {
	if c.Error == "" {
		c.Error = "the replica ended by itself"
		c.Cause = wire.CauseTask
	}
	t.returnToPending(task, s, c.Cause, c.Error)
	pending := t.task(task.ID)
	if pending == nil {
		return // its successor has replaced it
	}
	t.setTask(*pending, func(task *wire.Task) {
		task.Failures++
		task.Error = c.Error
		task.Cause = c.Cause
		task.Pause = t.now + retryBackoff(task.Failures)
		task.Reason = fmt.Sprintf("failed %d times, tried again after a pause: %s", task.Failures, c.Error)
	})
}

// isOwnFailure reports whether a task failed or exited on its own, rather than because of its node, its peers or a
// user. A result with neither a cause nor an error counts too, because a replica is not supposed to exit.
func isOwnFailure(c wire.TaskResult) bool {
	switch c.Cause {
	case wire.CauseTask, wire.CauseFatal, wire.CauseGate:
		return true
	case wire.CauseNone:
		return c.Error == ""
	case wire.CausePeer, wire.CauseLease, wire.CauseNode, wire.CauseDrain, wire.CauseStopped:
	}
	return false
}

package routes

import (
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// indexOfLines returns the Raft index by which a report's log lines are ordered against erasures. An erasure waits for the tasks
// that may have read the student, so the lines of a running task are current. The lines of an assignment that has ended may have
// waited on the worker since the assignment began.
func indexOfLines(v *state.View, k *wire.Task, q wire.Progress) uint64 {
	if k.Token == q.Token {
		return v.Index()
	}
	return q.Token
}

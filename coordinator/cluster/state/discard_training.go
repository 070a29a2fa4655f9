package state

import (
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// discardTrainingOn discards the training progress of each stage in whose current round the node takes part (see
// discardTraining). It also returns the node's tasks of those stages to pending.
func (t *tx) discardTrainingOn(node, reason string) {
	for _, task := range listRecords[wire.Task](nil, t.Txn, tableTasks, "node", node) {
		if !t.isInCurrentRound(task) {
			continue
		}
		t.discardTraining(task, reason)
		t.returnToPending(task, t.stage(task.Job, task.Stage), wire.CauseNode, reason)
		t.advance(task.Job, task.Stage)
	}
}

// isInCurrentRound reports whether a task is still running, and takes part in its stage's current round.
func (t *tx) isInCurrentRound(task *wire.Task) bool {
	round := firstRecord[wire.Round](t.Txn, tableRounds, "id", task.Job, task.Stage)
	if round == nil || t.task(task.ID).Status != wire.Running { // the command may have released the task since it was read
		return false
	}
	if t.stage(task.Job, task.Stage).Run == jobfile.Gang {
		return true
	}
	return slices.ContainsFunc(round.Members, func(m wire.Member) bool { return m.Task == task.ID && m.Token == task.Token })
}

// discardTraining drops everything in a stage that a worker's wrong computation may have affected. reporter is the task
// that reported the error, or that ran on the faulty worker.
//
// The stage's checkpoints and epochs are deleted. Its other running tasks return to pending, because the state in their
// memory may be wrong too. They lose their tokens, so they can store nothing more. The caller must release reporter.
func (t *tx) discardTraining(reporter *wire.Task, reason string) {
	s := t.stage(reporter.Job, reporter.Stage)
	for _, task := range t.tasks(s.Job, s.Name) {
		if task.Status == wire.Running && task.ID != reporter.ID {
			t.returnToPending(task, s, wire.CausePeer, reason)
		}
	}
	t.deleteEpochs(s)
	t.setStage(*s, func(s *wire.Stage) {
		t.deleteCheckpoints(s)
		s.Checkpoint = nil // deleteCheckpoints ignores a gang
	})
}

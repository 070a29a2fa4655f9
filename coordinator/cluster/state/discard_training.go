package state

import (
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// discardTrainingOn calls discardTraining for each stage in whose current round the node takes part.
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

// discardTraining drops everything that wrong arithmetic may have affected in the reporter's stage: the checkpoints, the epochs,
// and the states in the memory of the other tasks. Those tasks lose their tokens, so they can store nothing more.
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

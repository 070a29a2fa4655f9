package state

import (
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// discardTrainingOn calls discardTraining for each stage in whose current round the node takes part.
func (t *tx) discardTrainingOn(node, reason string) {
	for _, k := range listRecords[wire.Task](nil, t.Txn, tableTasks, "node", node) {
		r := firstRecord[wire.Round](t.Txn, tableRounds, "id", k.Job, k.Stage)
		isMember := func(m wire.Member) bool { return m.Task == k.ID && m.Token == k.Token }
		inGang := t.stage(k.Job, k.Stage).Run == jobfile.Gang
		if r != nil && t.task(k.ID).Status == wire.Running && (inGang || slices.ContainsFunc(r.Members, isMember)) {
			t.discardTraining(k, reason)
			t.returnToPending(k, t.stage(k.Job, k.Stage), wire.CauseNode, reason)
			t.advance(k.Job, k.Stage)
		}
	}
}

// discardTraining drops everything that wrong arithmetic may have affected in the reporter's stage: the checkpoints, the epochs,
// and the states in the memory of the other tasks. Those tasks lose their tokens, so they can store nothing more.
func (t *tx) discardTraining(reporter *wire.Task, reason string) {
	s := t.stage(reporter.Job, reporter.Stage)
	for _, k := range t.tasks(s.Job, s.Name) {
		if k.Status == wire.Running && k.ID != reporter.ID {
			t.returnToPending(k, s, wire.CausePeer, reason)
		}
	}
	t.deleteEpochs(s)
	t.setStage(*s, func(s *wire.Stage) {
		t.deleteCheckpoints(s)
		s.Checkpoint = nil // deleteCheckpoints ignores a gang
	})
}

package state

import (
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// putEpochs appends per-epoch metrics to a training stage. It ignores epochs that are already stored, because an epoch
// that is repeated after a failure has the same metrics. It rejects an epoch that would leave a gap. It also credits the
// reported steps to the workers.
func (t *tx) putEpochs(c wire.PutEpochs) (string, *wire.Error) {
	task, refused := t.checkToken(c.Task, c.Token)
	if refused != nil {
		return "", refused
	}
	s := t.stage(task.Job, task.Stage)
	if s.Kind != stagekind.Train && s.Kind != stagekind.Trial {
		return "", refuseWith(wire.CodeInvalid, "stage %s is of kind %s, which has no epochs", s.Name, s.Kind)
	}

	record := t.copyEpochs(s.Job, s.Name)
	storedEpochs := len(record.Epochs)
	record.Epochs = slices.Clip(record.Epochs) // existing views share the old slice, so append must copy it
	for _, e := range c.Epochs {
		last := len(record.Epochs) // epochs are numbered from 1
		if e.Epoch < 1 || e.Epoch > last+1 {
			return "", refuseWith(wire.CodeInvalid, "stage %s: epoch %d can't follow epoch %d", s.Name, e.Epoch, last)
		}
		if e.Epoch == last+1 {
			record.Epochs = append(record.Epochs, e)
		}
	}
	if len(record.Epochs) > storedEpochs {
		record.ModifyIndex = t.index
		t.put(tableEpochs, &record)
		t.clearInterruptions(s.Job, s.Name)
	}
	if c.Steps != nil && record.History != nil {
		t.putHistory(record, withSteps(*record.History, *c.Steps))
	}
	return s.Name, nil
}

// copyEpochs returns a shallow copy of a stage's record of epochs, or a new record if the stage has none.
func (t *tx) copyEpochs(job, stage string) wire.StageEpochs {
	if stored := firstRecord[wire.StageEpochs](t.Txn, tableEpochs, "id", job, stage); stored != nil {
		return *stored
	}
	record := wire.StageEpochs{Job: job, Stage: stage, Epochs: []wire.EpochMetrics{}}
	record.CreateIndex = t.index
	return record
}

// deleteEpochs drops the metrics and the worker history of a stage that is deleted or restarts from scratch.
func (t *tx) deleteEpochs(s *wire.Stage) {
	if r := firstRecord[wire.StageEpochs](t.Txn, tableEpochs, "id", s.Job, s.Name); r != nil {
		t.remove(tableEpochs, r)
	}
}

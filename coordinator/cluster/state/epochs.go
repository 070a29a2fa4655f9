package state

import (
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// putEpochs adds the metrics of epochs to those of a training stage. An epoch that is trained again
// after a loss has the same metrics, so the first ones stay.
func (t *tx) putEpochs(c wire.PutEpochs) (string, *wire.Error) {
	k, refused := t.checkToken(c.Task, c.Token)
	if refused != nil {
		return "", refused
	}
	s := t.stage(k.Job, k.Stage)
	if s.Kind != stagekind.Train && s.Kind != stagekind.Trial {
		return "", refuseWith(wire.CodeInvalid, "stage %s is of kind %s, which has no epochs", s.Name, s.Kind)
	}
	r := wire.StageEpochs{Job: s.Job, Stage: s.Name}
	r.CreateIndex = t.index
	if old := firstRecord[wire.StageEpochs](t.Txn, tableEpochs, "id", s.Job, s.Name); old != nil {
		r = *old
	}
	known := len(r.Epochs)
	r.Epochs = slices.Clip(r.Epochs) // views read the old record, so append must copy
	for _, e := range c.Epochs {
		switch next := len(r.Epochs) + 1; {
		case e.Epoch == next:
			r.Epochs = append(r.Epochs, e)
		case e.Epoch > next || e.Epoch < 1:
			return "", refuseWith(wire.CodeInvalid, "stage %s: epoch %d can't follow epoch %d", s.Name, e.Epoch, next-1)
		}
	}
	if len(r.Epochs) > known {
		r.ModifyIndex = t.index
		t.put(tableEpochs, &r)
	}
	return s.Name, nil
}

// deleteEpochs drops the metrics of a stage that is deleted or starts from the beginning.
func (t *tx) deleteEpochs(s *wire.Stage) {
	if r := firstRecord[wire.StageEpochs](t.Txn, tableEpochs, "id", s.Job, s.Name); r != nil {
		must(0, t.Delete(tableEpochs, r))
	}
}

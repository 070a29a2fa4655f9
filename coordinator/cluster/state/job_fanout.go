package state

import (
	"maps"
	"slices"
	"strings"

	"cohort/coordinator/wire"
)

// A fan is a fan-out stage. It waits for its parts, which are stages that the leader adds while the job runs, such as
// the trials of a hyperparameter search. The leader closes the fan when it has no more parts to add. A failed part
// fails neither the fan nor the job.

// isFanPart reports whether a stage is part of a fan, in which case its failure does not fail the job.
func (t *tx) isFanPart(s *wire.Stage) bool {
	if s.Of == "" {
		return false
	}
	parent := t.stage(s.Job, s.Of)
	return parent != nil && parent.Fan
}

// parts lists the stages that are parts of parent, in their order.
func (t *tx) parts(job, parent string) []*wire.Stage {
	return listRecords[wire.Stage](nil, t.Txn, tableStages, "part", job, parent)
}

// closeFan closes a fan to new parts and sets its inputs. It rejects the command while any part is unfinished. Closing
// a closed fan does nothing.
func (t *tx) closeFan(c wire.CloseFanOut) (string, *wire.Error) {
	j := t.job(c.Job)
	s := t.stage(c.Job, c.Stage)
	switch {
	case j == nil || s == nil:
		return "", refuseWith(wire.CodeNotFound, "no stage %s in job %q", c.Stage, c.Job)
	case !s.Fan:
		return "", refuseWith(wire.CodeInvalid, "stage %s of job %s is not a fan-out stage", s.Name, j.ID)
	case j.Status.Final():
		return "", refuseWith(wire.CodeConflict, "job %s is %s", j.ID, j.Status)
	case s.Closed:
		return s.Name, nil
	}
	for _, part := range t.parts(j.ID, s.Name) {
		if !part.Status.Final() {
			return "", refuseWith(wire.CodeConflict, "cannot close the fan-out stage yet: part %s of %s is still %s", part.Name, s.Name, part.Status)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Inputs)) {
		producerName, _, isStageOutput := strings.Cut(c.Inputs[name], "/")
		producer := t.stage(j.ID, producerName)
		if !isStageOutput || producer == nil || producer.Status != wire.Done {
			return "", refuseWith(wire.CodeConflict, "input %s of stage %s is %q, which is not the output of a completed stage", name, s.Name, c.Inputs[name])
		}
	}

	t.setStage(*s, func(s *wire.Stage) {
		s.Closed = true
		s.Inputs = c.Inputs
	})
	t.decrementWaits(j.ID, s.Name) // removes the extra count of an open fan; see reopenFan
	t.advanceJob(j.ID)
	return s.Name, nil
}

// withoutExisting returns the stages that the job does not have yet. The leader may send the same stages twice.
func (t *tx) withoutExisting(job string, stages []wire.Stage) []wire.Stage {
	return slices.DeleteFunc(slices.Clone(stages), func(s wire.Stage) bool { return t.stage(job, s.Name) != nil })
}

// checkFansOpen returns an error if any of the stages is part of a closed fan.
func (t *tx) checkFansOpen(job string, stages []wire.Stage) *wire.Error {
	for _, s := range stages {
		if parent := t.stage(job, s.Of); parent != nil && parent.Closed {
			return refuseWith(wire.CodeConflict, "fan-out stage %s is closed, so the part %s cannot be added", parent.Name, s.Name)
		}
	}
	return nil
}

// reopenFan reopens a fan for new parts, and does nothing if s is not a fan. An open fan has one extra count in
// s.Waits, so that it cannot start before it is closed.
func reopenFan(s *wire.Stage) {
	if s.Fan {
		s.Closed = false
		s.Inputs = nil
		s.Waits++
	}
}

// dropStages deletes stages with their tasks, rounds, epochs and wait counts.
func (t *tx) dropStages(stages []*wire.Stage) {
	for _, s := range stages {
		for _, task := range t.tasks(s.Job, s.Name) {
			t.remove(tableTasks, task)
		}
		if r := firstRecord[wire.Round](t.Txn, tableRounds, "id", s.Job, s.Name); r != nil {
			t.remove(tableRounds, r)
		}
		t.deleteEpochs(s)
		waitCount := firstRecord[waits](t.Txn, tableWaits, "id", s.Job, s.Name)
		t.remove(tableWaits, waitCount)
		t.remove(tableStages, s)
	}
}

// Fans lists a job's open fans.
func (v *View) Fans(job string) []*wire.Stage {
	return allRecords[wire.Stage](v, nil, tableStages, "fan", job)
}

// Parts lists the stages that are parts of parent, in the order in which they were added.
func (v *View) Parts(w *Watch, job, parent string) []*wire.Stage {
	return allRecords[wire.Stage](v, w, tableStages, "part", job, parent)
}

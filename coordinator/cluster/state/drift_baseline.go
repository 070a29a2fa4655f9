package state

import (
	"maps"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// acceptDrift retries a job whose data has failed a gate, and removes the inputs that its validation takes from the
// previous run. If the other gates pass, the validation becomes the latest result of its series, and so the baseline.
func (t *tx) acceptDrift(c wire.AcceptDrift) (string, *wire.Error) {
	if t.job(c.Job) == nil {
		return "", refuseWith(wire.CodeNotFound, "no job %s", c.Job)
	}
	failed := t.stage(c.Job, "validate")
	if failed == nil || failed.Kind != stagekind.Validate || failed.Status != wire.Failed || failed.Cause != wire.CauseGate {
		return "", refuseWith(wire.CodeConflict, "job %s has no drift to accept, because its data has not failed a gate", c.Job)
	}
	if latest := t.latestResult(failed.Line); latest != nil && latest.ModifyIndex > failed.ModifyIndex {
		return "", refuseWith(wire.CodeConflict,
			"the data of job %s is outdated, because job %s has passed validation since: run the pipeline again", c.Job, latest.Job)
	}
	s := *failed
	s.Inputs = maps.Clone(s.Inputs)
	maps.DeleteFunc(s.Inputs, func(_, value string) bool { return isMarked(value) })
	t.put(tableStages, &s)
	return t.retryJob(wire.RetryJob{Job: c.Job, CheckIndex: c.CheckIndex})
}

// acceptedInput is the input through which a validation reads the last accepted dataset.
const acceptedInput = "accepted"

// releaseBaseline removes a completed validation's reference to the previous dataset. Otherwise that dataset could be
// deleted only together with the job of its successor.
func (t *tx) releaseBaseline(s wire.Stage) {
	if s.Kind != stagekind.Validate || !isMarked(s.Inputs[acceptedInput]) {
		return
	}
	s.Resolved = maps.Clone(s.Resolved)
	delete(s.Resolved, acceptedInput)
	t.put(tableStages, &s)
}

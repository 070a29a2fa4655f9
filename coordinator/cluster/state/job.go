package state

import (
	"fmt"
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// submitJob stores a new job with its stages and tasks.
func (t *tx) submitJob(c wire.SubmitJob) (string, *wire.Error) {
	return t.newJob(c.Job, c.Stages)
}

// newJob stores a job with its stages and tasks. If it rejects a stage, the job and the earlier stages are already in
// the transaction, so the caller must discard the transaction or end the job.
func (t *tx) newJob(j wire.Job, stages []wire.Stage) (string, *wire.Error) {
	if j.ID == "" || len(stages) == 0 {
		return "", refuseWith(wire.CodeInvalid, "a job needs an id and a stage")
	}
	if t.job(j.ID) != nil {
		return "", refuseWith(wire.CodeConflict, "job %s exists", j.ID)
	}
	j.Status = wire.Pending
	j.Reason = ""
	j.Submitted = t.now
	if j.At == 0 {
		j.At = t.now
	}
	j.CreateIndex = t.index
	j.ModifyIndex = t.index
	t.shareSpec(&j)
	t.put(tableJobs, &j)
	if err := t.putStages(j.ID, stages); err != nil {
		return "", err
	}
	t.advanceJob(j.ID)
	return j.ID, nil
}

// addStages adds stages to a running job. It skips stages that already exist, so the leader may repeat the command.
func (t *tx) addStages(c wire.AddStages) (string, *wire.Error) {
	j := t.job(c.Job)
	if j == nil {
		return "", refuseWith(wire.CodeNotFound, "no job %s", c.Job)
	}
	if j.Status.Final() {
		return "", refuseWith(wire.CodeConflict, "job %s is %s", j.ID, j.Status)
	}
	added := t.withoutExisting(j.ID, c.Stages)
	if err := t.checkFansOpen(j.ID, added); err != nil {
		return "", err
	}
	if err := t.putStages(j.ID, added); err != nil {
		return "", err
	}
	t.advanceJob(j.ID)
	return j.ID, nil
}

// stopJob stops a job and its unfinished stages and tasks.
func (t *tx) stopJob(c wire.StopJob) (string, *wire.Error) {
	j := t.job(c.Job)
	switch {
	case j == nil:
		return "", refuseWith(wire.CodeNotFound, "no job %s", c.Job)
	case j.Status.Final():
		return "", refuseWith(wire.CodeConflict, "job %s is %s already", j.ID, j.Status)
	case c.CheckIndex != 0 && c.CheckIndex != j.ModifyIndex:
		return "", refuseStale(j, c.CheckIndex)
	}
	if err := t.checkNotServing(j); err != nil {
		return "", err
	}
	reason := c.Reason
	if reason == "" {
		reason = "stopped by hand"
	}
	t.endJob(j, wire.Stopped, reason)
	return j.ID, nil
}

// refuseStale returns the error for a command whose CheckIndex does not match the job.
func refuseStale(j *wire.Job, check uint64) *wire.Error {
	return refuseWith(wire.CodeConflict, "job %s has changed: its index is %d, not %d", j.ID, j.ModifyIndex, check)
}

// endJob sets a job's final status, and stops its unfinished stages and tasks.
func (t *tx) endJob(j *wire.Job, status wire.Status, reason string) {
	for _, s := range listRecords[wire.Stage](nil, t.Txn, tableStages, "open", j.ID) {
		t.stopTasks(s, reason)
		t.setStage(*s, func(s *wire.Stage) {
			s.Status = wire.Stopped
			s.Reason = reason
			s.Ended = t.now
		})
	}
	t.setJob(*t.job(j.ID), func(j *wire.Job) {
		j.Status = status
		j.Reason = reason
		j.Ended = t.now
	})
}

// stopTasks stops a stage's unfinished tasks.
func (t *tx) stopTasks(s *wire.Stage, reason string) {
	for _, k := range listRecords[wire.Task](nil, t.Txn, tableTasks, "undone", s.Job, s.Name) {
		if !k.Status.Final() {
			t.setTask(*k, func(k *wire.Task) {
				k.Status = wire.Stopped
				k.Reason = reason
				k.Token = 0
			})
		}
	}
}

// retryJob restarts a finished job. It reruns the stages that did not succeed and, if c.From is set, that stage and its
// dependents.
func (t *tx) retryJob(c wire.RetryJob) (string, *wire.Error) {
	j := t.job(c.Job)
	switch {
	case j == nil:
		return "", refuseWith(wire.CodeNotFound, "no job %s", c.Job)
	case !j.Status.Final():
		return "", refuseWith(wire.CodeConflict, "job %s is %s: stop it first", j.ID, j.Status)
	case c.CheckIndex != 0 && c.CheckIndex != j.ModifyIndex:
		return "", refuseStale(j, c.CheckIndex)
	case c.From != "" && t.stage(j.ID, c.From) == nil:
		return "", refuseWith(wire.CodeNotFound, "no stage %s in job %s", c.From, j.ID)
	case c.From != "" && t.isFanPart(t.stage(j.ID, c.From)):
		return "", refuseWith(wire.CodeInvalid, "stage %s is a part of %s: run that again", c.From, t.stage(j.ID, c.From).Of)
	}
	if err := t.checkNotServing(j); err != nil {
		return "", err
	}
	rerun, dropped := t.stagesToRetry(j.ID, c.From)
	if len(rerun) == 0 {
		return "", refuseWith(wire.CodeConflict, "job %s is done: say from which stage to run it again", j.ID)
	}
	t.setJob(*j, func(j *wire.Job) {
		j.Status = wire.Pending
		j.Reason = ""
		j.Ended = 0
		j.Marks.Dismissed = false
	})
	t.dropStages(dropped)
	t.restartStages(j.ID, c.From, rerun)
	t.advanceJob(j.ID)
	return j.ID, nil
}

// stagesToRetry returns, in order, the stages that a retry reruns: the stages that are not done, the stage that the
// from argument names, and all their dependents. If a fan-out stage restarts from scratch, its parts are returned in
// the dropped list, because the leader will add new parts. A fan-out stage that was only interrupted keeps its parts,
// even the failed ones, because their results determined which parts were added later.
func (t *tx) stagesToRetry(job, from string) (rerun, dropped []*wire.Stage) {
	retried := map[string]bool{}
	newParts := map[string]bool{}
	for _, s := range t.stages(job) { // in order, so that the dependencies of s are visited before s
		if newParts[s.Of] {
			dropped = append(dropped, s)
			continue
		}
		waits := slices.ContainsFunc(s.After, func(a string) bool { return retried[a] })
		if (s.Status == wire.Done && s.Name != from && !waits) || (s.Status == wire.Failed && t.isFanPart(s)) {
			continue
		}
		retried[s.Name] = true
		newParts[s.Name] = s.Fan && (waits || s.Name == from)
		rerun = append(rerun, s)
	}
	return rerun, dropped
}

// restartStages resets stages and their tasks to pending. The stage that the from argument names bypasses the result
// cache, because the user asked for it to run.
func (t *tx) restartStages(job, from string, stages []*wire.Stage) {
	open := map[string]bool{}
	for _, s := range stages {
		open[s.Name] = true
	}
	for _, old := range stages {
		s := *old
		s.Waits = 0
		s.Key = ""
		s.Plan = ""
		s.Reused = ""
		s.Resolved = nil
		for _, a := range s.After {
			if open[a] {
				s.Waits++
			}
		}
		reopenFan(&s)
		s.Fresh = s.Fresh || s.Name == from
		checkpoint := s.Checkpoint
		if s.Waits > 0 || s.Name == from {
			checkpoint = nil // the inputs may change, or the user asked to start from scratch
		}
		t.resetStage(&s, checkpoint)
		for _, k := range t.tasks(job, s.Name) {
			t.setTask(*k, func(k *wire.Task) {
				k.Status = wire.Pending
				k.Reason = ""
				k.Node = ""
				k.Token = 0
				k.Granted = wire.Resources{}
				k.Failures = 0
				k.Pause = 0
				k.Error = ""
				k.Cause = wire.CauseNone
			})
		}
	}
	for _, s := range stages {
		if current := t.stage(job, s.Name); current.Waits == 0 && current.Status == wire.Pending {
			t.makeReady(job, s.Name)
		}
	}
}

// workerFor returns a human-readable description of the worker that a stage needs.
func workerFor(s *wire.Stage) string {
	text := "a worker with free cores"
	if stagekind.Of(s.Kind).NeedsPermission {
		text = "a worker that allows exec stages, with free cores"
	}
	if s.GPU > 0 && !s.OrCPU {
		text += fmt.Sprintf(" and %d %% of a GPU", s.GPU)
	}
	if s.Resources.MemoryMB > 0 {
		text += fmt.Sprintf(" and %d MB of free memory", s.Resources.MemoryMB)
	}
	return text
}

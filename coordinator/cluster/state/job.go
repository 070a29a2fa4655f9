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
func refuseStale(j *wire.Job, checkIndex uint64) *wire.Error {
	return refuseWith(wire.CodeConflict, "job %s has changed: its index is %d, not %d", j.ID, j.ModifyIndex, checkIndex)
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
	for _, task := range listRecords[wire.Task](nil, t.Txn, tableTasks, "undone", s.Job, s.Name) {
		if !task.Status.Final() {
			t.setTask(*task, func(task *wire.Task) {
				task.Status = wire.Stopped
				task.Reason = reason
				task.Token = 0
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

// stagesToRetry returns, in order, the stages that a retry reruns: the stages that are not done, the stage named by
// from, and all their dependents.
//
// If a fan-out stage restarts from scratch, its parts are returned in dropped, because the leader will add new parts. A
// fan-out stage that was only interrupted keeps its parts. Its failed parts are not rerun, because their failures
// determined which parts were added later.
func (t *tx) stagesToRetry(job, from string) (rerun, dropped []*wire.Stage) {
	isRetried := map[string]bool{}
	getsNewParts := map[string]bool{}
	for _, s := range t.stages(job) { // in order, so that the dependencies of s are visited before s
		if getsNewParts[s.Of] {
			dropped = append(dropped, s)
			continue
		}
		dependsOnRetried := slices.ContainsFunc(s.After, func(name string) bool { return isRetried[name] })
		fromScratch := dependsOnRetried || s.Name == from
		if s.Status == wire.Done && !fromScratch {
			continue
		}
		if s.Status == wire.Failed && t.isFanPart(s) {
			continue
		}
		isRetried[s.Name] = true
		getsNewParts[s.Name] = s.Fan && fromScratch
		rerun = append(rerun, s)
	}
	return rerun, dropped
}

// restartStages resets stages and their tasks to pending. The stage that the from argument names bypasses the result
// cache, because the user asked for it to run. That stage, and each stage that must wait for others, starts from
// scratch. The remaining stages resume from their checkpoints.
func (t *tx) restartStages(job, from string, stages []*wire.Stage) {
	isRestarted := map[string]bool{}
	for _, s := range stages {
		isRestarted[s.Name] = true
	}

	for _, old := range stages {
		s := *old
		s.Waits = 0
		s.Key = ""
		s.Plan = ""
		s.Reused = ""
		s.Resolved = nil
		for _, dependency := range s.After {
			if isRestarted[dependency] {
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
		t.resetTasks(job, s.Name)
	}

	for _, s := range stages {
		current := t.stage(job, s.Name) // a cache hit of an earlier stage may have completed this stage
		if current.Waits == 0 && current.Status == wire.Pending {
			t.makeReady(job, s.Name)
		}
	}
}

// resetTasks returns all tasks of a stage to pending, and clears their failures.
func (t *tx) resetTasks(job, stage string) {
	for _, task := range t.tasks(job, stage) {
		t.setTask(*task, func(task *wire.Task) {
			task.Status = wire.Pending
			task.Reason = ""
			task.Node = ""
			task.Token = 0
			task.Granted = wire.Resources{}
			task.Failures = 0
			task.Pause = 0
			task.Error = ""
			task.Cause = wire.CauseNone
		})
	}
}

// describeWorker returns a human-readable description of the worker that a stage needs.
func describeWorker(s *wire.Stage) string {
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

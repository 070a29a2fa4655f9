package state

import (
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// retryJob restarts a finished job. It reruns the stages that did not succeed and, if c.From is set, that stage and its
// dependents. It returns the ID of the job that runs, which is c.As if the retry became a new job.
func (t *tx) retryJob(c wire.RetryJob) (string, *wire.Error) {
	j := t.job(c.Job)
	switch {
	case j == nil:
		return "", refuseWith(wire.CodeNotFound, "no job %s", c.Job)
	case j.Role == wire.Benchmark:
		return "", refuseWith(wire.CodeConflict, `job %s belongs to a benchmark: run "cohort bench cluster" again`, j.ID)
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
	roots := map[string]bool{c.From: true}
	if err := t.addRetryRoots(j.ID, roots); err != nil {
		return "", err
	}
	rerun, dropped := t.stagesToRetry(j.ID, roots)
	if len(rerun) == 0 {
		return "", refuseWith(wire.CodeConflict, "job %s is done: say from which stage to run it again", j.ID)
	}
	if err := checkKeepsStudyData(j, rerun); err != nil {
		return "", err
	}
	if t.wouldChangeVersion(j.ID, rerun) {
		if err := t.copyJob(*j, c.As, rerun); err != nil {
			return "", err
		}
		j = t.job(c.As)
		rerun, dropped = t.stagesToRetry(j.ID, roots)
	}
	t.setJob(*j, func(j *wire.Job) {
		j.Status = wire.Pending
		j.Reason = ""
		t.addInactiveTime(j)
		j.Ended = 0
		j.Marks.Dismissed = false
	})
	t.dropStages(dropped)
	t.restartStages(j.ID, c.From, rerun)
	t.advanceJob(j.ID)
	return j.ID, nil
}

// stagesToRetry returns, in order, the stages that a retry reruns: the stages that are not done, the stages named in
// roots, and all their dependents.
//
// If a fan-out stage restarts from scratch, its parts are returned in dropped, because the leader will add new parts. A
// fan-out stage that was only interrupted keeps its parts. Its failed parts are not rerun, because their failures
// determined which parts were added later.
func (t *tx) stagesToRetry(job string, roots map[string]bool) (rerun, dropped []*wire.Stage) {
	isRetried := map[string]bool{}
	getsNewParts := map[string]bool{}
	for _, s := range t.stages(job) { // in order, so that the dependencies of s are visited before s
		if getsNewParts[s.Of] {
			dropped = append(dropped, s)
			continue
		}
		dependsOnRetried := slices.ContainsFunc(s.After, func(name string) bool { return isRetried[name] })
		fromScratch := dependsOnRetried || roots[s.Name]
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
		forbidTrainingSkip(&s)
		t.keepStoredAnswers(&s)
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

// IsRetryable reports whether a job has ended without success, and may succeed if it runs again.
func (v *View) IsRetryable(j *wire.Job) bool {
	hasNotSucceeded := j.Status == wire.Failed || j.Status == wire.Stopped
	if !hasNotSucceeded || j.Role == wire.Benchmark || j.Kind == kindServe {
		return false
	}
	return !slices.ContainsFunc(v.Stages(nil, j.ID), func(s *wire.Stage) bool {
		isTolerated := s.Kind == stagekind.Trial // a study continues without a failed trial
		return s.Status == wire.Failed && !isTolerated && failsAgain(s)
	})
}

// failsAgain reports whether a failed stage has rejected inputs that a retry cannot change. A user can repair what lies outside
// the job, such as a source, a program or the workers of a deployment, but not an uploaded file.
func failsAgain(s *wire.Stage) bool {
	readsUpload := s.Kind != stagekind.Exec && s.Inputs["events"] != "" // a command's inputs may have any name
	isRepairable := stagekind.Of(s.Kind).FailsExternally && !readsUpload
	return s.Cause == wire.CauseGate || (s.Cause == wire.CauseFatal && !isRepairable)
}

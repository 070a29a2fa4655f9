package state

import (
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/phrase"
)

// A job's graph is updated incrementally. When a stage finishes, it decrements the wait counts of its dependents.
// Indexes answer questions about the whole job, such as whether any stage is unfinished. No code in this file visits
// all stages of a job.

// putStages stores stages and their tasks. A stage may depend only on stages that are already stored or that precede it
// in the list, which rules out cycles.
func (t *tx) putStages(job string, stages []wire.Stage) *wire.Error {
	lastOrder := t.lastOrder(job)
	var ready []string
	for k, s := range stages {
		if err := t.checkNewStage(job, &s); err != nil {
			return err
		}

		s.Waits = 0
		reopenFan(&s)
		for _, dependency := range s.After {
			if t.stage(job, dependency).Status != wire.Done {
				s.Waits++
			}
		}

		s.Job = job
		s.Order = lastOrder + k + 1
		s.Key = ""
		s.Plan = ""
		s.Reused = ""
		s.Resolved = nil
		s.Code = t.codeVersion(&s)
		s.CreateIndex = t.index
		t.resetStage(&s, nil)
		t.putTasks(&s, 0, s.Tasks)
		if s.Waits == 0 {
			ready = append(ready, s.Name)
		}
	}
	if err := t.adoptStudyData(job, stages); err != nil {
		return err
	}
	for _, name := range ready {
		t.makeReady(job, name)
	}
	return nil
}

// checkNewStage returns an error if a stage is malformed, already exists, or depends on a stage that is not stored yet.
func (t *tx) checkNewStage(job string, s *wire.Stage) *wire.Error {
	if s.Name == "" || s.Tasks < 1 {
		return refuseWith(wire.CodeInvalid, "stage %q: a name and at least one task are needed", s.Name)
	}
	if t.stage(job, s.Name) != nil {
		return refuseWith(wire.CodeConflict, "stage %s exists twice", s.Name)
	}
	if s.Fan && len(s.Inputs) > 0 {
		return refuseWith(wire.CodeInvalid, "stage %s is a fan, whose inputs come when it is closed", s.Name)
	}
	for _, dependency := range s.After {
		if t.stage(job, dependency) == nil {
			return refuseWith(wire.CodeInvalid, "stage %s waits for %q, which is no earlier stage", s.Name, dependency)
		}
	}
	return nil
}

// lastOrder returns the highest Order among a job's stages, or 0 if it has none.
func (t *tx) lastOrder(job string) int {
	last := must(t.Last(tableStages, "order", job))
	if s, ok := last.(*wire.Stage); ok {
		return s.Order
	}
	return 0
}

// resetStage stores a stage as not started. Training will resume at the given checkpoint, or start from scratch if the
// checkpoint is nil.
func (t *tx) resetStage(s *wire.Stage, checkpoint *wire.Checkpoint) {
	if checkpoint == nil {
		t.deleteCheckpoints(s)
		t.deleteEpochs(s)
	}
	s.Status = wire.Pending
	s.Reason = ""
	s.Outputs = nil
	s.Result = nil
	s.Loss = nil
	s.Round = 0
	s.Checkpoint = checkpoint
	s.Started = 0
	s.Ended = 0
	s.Cause = wire.CauseNone
	s.Limit = 0
	s.Interruptions = nil
	s.ModifyIndex = t.index
	if s.Waits == 0 {
		s.Reason = t.waitReason(s)
	}
	t.setWaits(s.Job, s.Name, s.Waits)
	t.put(tableStages, s)
}

// setWaits stores how many unfinished stages a stage waits for.
func (t *tx) setWaits(job, stage string, n int) {
	t.put(tableWaits, &waits{Job: job, Stage: stage, N: n})
}

// decrementWaits lowers a stage's wait count by one, and makes the stage ready if the count reaches zero.
func (t *tx) decrementWaits(job, stage string) {
	count := firstRecord[waits](t.Txn, tableWaits, "id", job, stage)
	left := count.N - 1
	t.setWaits(job, stage, left)
	if left == 0 {
		t.makeReady(job, stage)
	}
}

// makeReady is called when all of a stage's dependencies have finished. It resolves the stage's inputs, and completes
// the stage immediately if a cached result matches them.
func (t *tx) makeReady(job, name string) {
	s := *t.stage(job, name)
	s.Waits = 0
	if s.Reused != "" { // see adoptResult
		t.completeReused(s)
		return
	}
	if model := t.unreleasedModelOf(&s); model != "" {
		t.stopSkipped(&s, "model "+model+" has no production version yet")
		return
	}
	t.continueRenamed(&s)
	keyed := t.resolveInputs(&s)
	t.chooseAnswers(&s)
	t.prepareScoring(&s)
	t.prepareBaseline(&s)
	t.divideIfLarge(&s)
	// A stage with version 0 is never cached. A stage that reads a source gets its key later, in putPlan.
	if s.Version > 0 && !readsSource(&s) {
		s.Key = resultKey(&s, keyed)
	}
	t.setStage(s, func(s *wire.Stage) { s.Reason = t.waitReason(s) })
	if cached := t.cachedResult(&s); cached != nil {
		t.reuseResult(job, name, cached)
		return
	}
	t.recordTableInputs(&s)
	t.recordStoredInputs(&s)
}

// reuseResult completes a stage with a cached result.
func (t *tx) reuseResult(job, name string, cached *wire.CachedResult) {
	s := *t.stage(job, name)
	s.Outputs = cached.Outputs
	s.Result = cached.Result
	s.Loss = cached.Loss
	s.Reused = cached.Job + "/" + cached.Stage
	t.makeFeaturesCurrent(&s)
	t.adoptBaseline(&s, cached)
	t.completeReused(s)
}

// completeReused completes a stage that already has the result of another stage.
func (t *tx) completeReused(s wire.Stage) {
	for _, task := range t.tasks(s.Job, s.Name) {
		t.setTask(*task, func(task *wire.Task) {
			task.Status = wire.Done
			task.Reason = ""
			task.Token = 0
			task.Node = ""
		})
	}
	t.setStage(s, func(s *wire.Stage) {
		s.Status = wire.Done
		s.Ended = t.now
		s.Reason = "unchanged since " + s.Reused
		if s.Started == 0 {
			s.Started = t.now
		}
	})
	t.unblockSuccessors(s.Job, s.Name)
}

// unblockSuccessors decrements the wait counts of a finished stage's dependents, and makes each dependent ready when
// its count reaches zero.
func (t *tx) unblockSuccessors(job, name string) {
	t.storeAnswers(t.stage(job, name))
	t.feedAfterStage(t.stage(job, name))
	t.recordRegistration(t.stage(job, name))
	t.decideTraining(t.stage(job, name))
	for _, dependent := range listRecords[wire.Stage](nil, t.Txn, tableStages, "after", job, name) {
		if !dependent.Status.Final() {
			t.decrementWaits(job, dependent.Name)
		}
	}
}

// completeStage marks a stage as done, caches its result, and unblocks the stages that wait for
// it.
func (t *tx) completeStage(s *wire.Stage) {
	t.setStage(*s, func(s *wire.Stage) {
		s.Status = wire.Done
		s.Reason = ""
		s.Ended = t.now
	})
	t.cacheResult(t.stage(s.Job, s.Name))
	t.releaseBaseline(*t.stage(s.Job, s.Name))
	t.unblockSuccessors(s.Job, s.Name)
}

// advance updates the status of a stage, and then of its job, after one of its tasks has
// changed.
func (t *tx) advance(job, stage string) {
	j := t.job(job)
	if j == nil || j.Status.Final() {
		return
	}
	if s := t.stage(job, stage); s != nil && !s.Status.Final() {
		t.advanceStage(j, s)
	}
	t.advanceJob(job)
}

// advanceStage derives a stage's status from its tasks. A failed task fails the stage. It also fails the job, unless
// the stage is a part of a fan-out stage.
func (t *tx) advanceStage(j *wire.Job, s *wire.Stage) {
	if failed := firstRecord[wire.Task](t.Txn, tableTasks, "failed", s.Job, s.Name); failed != nil {
		t.failStage(j, s, failed)
		return
	}
	unfinished := firstRecord[wire.Task](t.Txn, tableTasks, "undone", s.Job, s.Name)
	if unfinished == nil {
		t.completeStage(s)
		return
	}

	updated := *s
	hasStarted := t.exists(tableTasks, "held", s.Job, s.Name) || t.exists(tableTasks, "done", s.Job, s.Name)
	switch {
	case hasStarted:
		updated.Status = wire.Running
		updated.Reason = ""
		if updated.Started == 0 {
			updated.Started = t.now
		}
	case s.Waits == 0 && unfinished.Failures > 0:
		// A source outage may last minutes, so show the reason for the retry on the stage.
		updated.Status = wire.Pending
		updated.Reason = unfinished.Reason
	case s.Waits == 0:
		updated.Status = wire.Pending
		updated.Reason = t.waitReason(s)
	default:
		updated.Status = wire.Pending
		updated.Reason = ""
	}
	if updated.Status != s.Status || updated.Reason != s.Reason {
		t.setStage(updated, noChange)
	}
}

// failStage fails a stage because of a failed task. It also fails the job, unless the stage is a part of a fan.
func (t *tx) failStage(j *wire.Job, s *wire.Stage, failed *wire.Task) {
	t.setStage(*s, func(s *wire.Stage) {
		s.Status = wire.Failed
		s.Reason = failed.Error
		s.Cause = failed.Cause
		s.Ended = t.now
	})
	isPart := t.isFanPart(s)
	if isPart || t.level() >= featurelevel.DividedStages { // endJob skips the stage, because it has ended
		t.stopTasks(s, "another task of the stage failed")
	}
	if !isPart {
		t.endJob(j, wire.Failed, phrase.StageFailed.Format(s.Name, failed.Error))
	}
}

// advanceJob derives the status and the reason of an unfinished job from its stages. The job is done when no stage is
// left unfinished. It counts as running once any stage is running or done. advanceJob never fails a job; failStage does
// that.
func (t *tx) advanceJob(id string) {
	j := t.job(id)
	if j.Status.Final() {
		return
	}
	updated := *j
	updated.Reason = ""
	switch {
	case !t.exists(tableStages, "open", id):
		updated.Status = wire.Done
		updated.Ended = t.now
		t.noteProduction(id)
	case t.exists(tableStages, "running", id):
		updated.Status = wire.Running
	default: // no stage is running, so report why the next stage is waiting
		if t.exists(tableStages, "done", id) {
			updated.Status = wire.Running
		}
		if s := firstRecord[wire.Stage](t.Txn, tableStages, "ready", id); s != nil {
			updated.Reason = phrase.StageReason.Format(s.Name, s.Reason)
		}
	}
	if updated.Status != j.Status || updated.Reason != j.Reason {
		t.setJob(updated, noChange)
	}
}

// exists reports whether an index has a record that matches args.
func (t *tx) exists(table, index string, args ...any) bool {
	return findRecord(nil, t.Txn, table, index, args...) != nil
}

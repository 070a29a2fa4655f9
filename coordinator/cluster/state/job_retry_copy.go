package state

import (
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// A version's evaluation, lineage and item report are records of its jobs. A retry that would overwrite them runs in a
// copy of the job instead.

// wouldChangeVersion reports whether rerunning stages of a job would overwrite records that a trained version refers to.
func (t *tx) wouldChangeVersion(job string, rerun []*wire.Stage) bool {
	// An unfinished evaluate stage has a record if an earlier release has already retried the job in place.
	hasRecords := func(s *wire.Stage) bool { return s.Status == wire.Done || s.Kind == stagekind.Evaluate }
	if t.level() < featurelevel.ImmutableVersions || !slices.ContainsFunc(rerun, hasRecords) {
		return false
	}
	return slices.ContainsFunc(t.view().AllVersions(), func(v *wire.ModelVersion) bool {
		return !v.Starter && (v.Job == job || slices.Contains(evaluatingJobs(v), job))
	})
}

// copyJob stores a copy of a finished job under a new ID. It omits the evaluations of the stages in rerun.
func (t *tx) copyJob(j wire.Job, id string, rerun []*wire.Stage) *wire.Error {
	if id == "" || t.job(id) != nil {
		return refuseWith(wire.CodeConflict, "the retry of job %s must become a new job, but the ID %q is not available: try again", j.ID, id)
	}
	stages := t.stages(j.ID)
	t.setJob(j, func(j *wire.Job) {
		j.RunIndex = t.view().RunIndexAfter(j.ID)
		j.ID = id
		j.Owner = t.ownerToStore(t.actor)
		j.Marks = wire.JobMarks{}
		j.Warning = ""
		j.Submitted = t.now
		j.Inactive = 0
		j.CreateIndex = t.index
	})

	isRerun := map[string]bool{}
	for _, s := range rerun {
		isRerun[s.Name] = true
	}
	for _, s := range stages {
		t.copyStage(s, id)
		if !isRerun[s.Name] {
			t.copyEvaluation(s, id)
		}
	}
	return nil
}

// copyStage copies a finished stage and its tasks to another job. A stage that is done looks like a cache hit there.
func (t *tx) copyStage(original *wire.Stage, job string) {
	t.setWaits(job, original.Name, 0) // restartStages counts again for each stage that is not done
	t.setStage(*original, func(s *wire.Stage) {
		s.Job = job
		s.CreateIndex = t.index
		s.Started = t.now
		s.Ended = t.now
		s.Ran = nil
		s.Round = 0
		s.Checkpoint = nil // the original owns its checkpoints
		s.Earlier = nil
		s.Answers = nil
		if s.Kind == stagekind.Promote {
			s.Result = nil // it describes what was in production when the original ran
		}
		if s.Status == wire.Done {
			s.Reused = OriginOf(original)
			s.Reason = "unchanged since " + s.Reused
		}
	})
	for _, task := range t.tasks(original.Job, original.Name) {
		copied := t.newTask(job, task.Stage, task.Index)
		copied.Status = task.Status
		t.put(tableTasks, copied)
	}
}

// copyEvaluation copies a stage's evaluation, if it has one, to another job.
func (t *tx) copyEvaluation(s *wire.Stage, job string) {
	original, ok := t.view().Evaluation(nil, s.Job+"/"+s.Name)
	if !ok {
		return
	}
	e := *original
	e.ID = job + "/" + s.Name
	e.Job = job
	e.CreateIndex = t.index
	e.ModifyIndex = t.index
	t.put(tableEvaluations, &e)
}

package state

import (
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/phrase"
)

// submitJob stores a user's job with its stages and tasks, and applies the deploy settings that were submitted with it.
func (t *tx) submitJob(c wire.SubmitJob) (string, *wire.Error) { return t.submitJobAs(t.actor, c) }

// submitJobAs is like submitJob, but the job belongs to owner.
func (t *tx) submitJobAs(owner string, c wire.SubmitJob) (string, *wire.Error) {
	if c.Deploy != nil && t.tracksDecisions() {
		c.Job.DeployIndex = t.index
	}
	if c.Job.Role != "" { // a user has chosen the name; a schedule's name was checked when it was stored
		if err := t.view().CheckJobName(c.Job.Name, c.Job.Kind); err != nil {
			return "", err
		}
	}
	if err := t.applyDeploySettings(c.Deploy); err != nil {
		return "", err
	}
	id, err := t.newJob(owner, c.Job, c.Stages)
	if err != nil || c.Input == "" {
		return id, err
	}
	return id, t.reuseInput(id, c.Stages[0].Name, c.Input)
}

// newJob stores a job with its stages and tasks. If it rejects a stage, the job and the earlier stages are already in
// the transaction, so the caller must discard the transaction or end the job.
func (t *tx) newJob(owner string, j wire.Job, stages []wire.Stage) (string, *wire.Error) {
	if j.ID == "" || len(stages) == 0 {
		return "", refuseWith(wire.CodeInvalid, "a job needs an id and a stage")
	}
	if t.job(j.ID) != nil {
		return "", refuseWith(wire.CodeConflict, "job %s exists", j.ID)
	}
	j.Status = wire.Pending
	j.Reason = ""
	j.Owner = t.ownerToStore(owner)
	j.Submitted = t.now
	if j.At == 0 {
		j.At = t.now
	}
	j.CreateIndex = t.index
	j.ModifyIndex = t.index
	isPipeline := j.Kind == "pipeline" || j.Kind == jobfile.KindFeatures
	storesAnswers := t.view().hasAnswerSets() && slices.ContainsFunc(stages, func(s wire.Stage) bool { return s.Kind == stagekind.Extract })
	if (isPipeline && t.hasFeeds()) || storesAnswers {
		j.Reading = wire.Reading{SubmitIndex: t.index}
	}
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
	t.stopRun(j, reason)
	return j.ID, nil
}

// refuseStale returns the error for a command whose CheckIndex does not match the job.
func refuseStale(j *wire.Job, checkIndex uint64) *wire.Error {
	return refuseStaleIndex("job "+j.ID, j.ModifyIndex, checkIndex)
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

// waitReason returns the reason that Apply stores for a stage that is ready but has no worker.
func (t *tx) waitReason(s *wire.Stage) string { return defaultWaitReason(s, t.level()) }

func defaultWaitReason(s *wire.Stage, level int) string {
	described := *s
	if level < featurelevel.ReplicaWaits {
		described.Resources.Cores = 1 // earlier releases mention free cores for every stage
	}
	return phrase.WaitsFor + describeWorker(&described)
}

// describeWorker returns a human-readable description of the worker that a stage needs.
func describeWorker(s *wire.Stage) string {
	var needs []string
	if s.Resources.Cores > 0 {
		needs = append(needs, "free cores")
	}
	if s.GPU > 0 && !s.OrCPU {
		needs = append(needs, fmt.Sprintf("%d %% of a GPU", s.GPU))
	}
	if s.Resources.MemoryMB > 0 {
		needs = append(needs, fmt.Sprintf("%d MB of free memory", s.Resources.MemoryMB))
	}
	worker := "a worker"
	with := " with "
	if stagekind.Of(s.Kind).NeedsPermission || s.Predictor != nil {
		worker = "a worker that allows exec stages"
		with = ", with "
	}
	if len(needs) == 0 {
		return worker
	}
	return worker + with + strings.Join(needs, " and ")
}

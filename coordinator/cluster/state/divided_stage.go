package state

import (
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// divideIfLarge turns a stage with MaxTasks into an elastic stage, if its dataset is large enough. The size is not known until the
// stage is ready.
func (t *tx) divideIfLarge(s *wire.Stage) {
	if s.MaxTasks <= s.Tasks || s.RunsPredictor() || !t.view().ReadsLargeDataset(s) {
		return
	}
	t.putTasks(s, s.Tasks, s.MaxTasks)
	s.Run = jobfile.Elastic
	s.Tasks = s.MaxTasks
	s.Min = 1
}

// ReadsLargeDataset reports whether a stage that is ready has a dataset that is worth dividing among workers.
func (v *View) ReadsLargeDataset(s *wire.Stage) bool {
	d := v.inputDataset(s)
	return d != nil && d.Events >= wire.MinDividedEvents
}

// inputDataset is like datasetOf, but for an extraction it returns the dataset of the previous run on which it builds, or nil.
func (v *View) inputDataset(s *wire.Stage) *wire.Dataset {
	if s.Kind != stagekind.Extract {
		return v.datasetOf(s)
	}
	latest := v.latestResult(s.Line)
	if s.Answers != nil {
		latest = v.latestResult(s.Answers.From)
	}
	if latest == nil || s.Inputs[baseInput] == "" || s.Resolved[baseInput] == "" {
		return nil
	}
	d, _ := v.Dataset(nil, latest.Outputs["dataset"])
	return d
}

// sharingFailure returns the tasks that a task's failure returns to pending. If the cause is outside the cluster, another member
// of a divided stage would only fail in turn, so all members pause, and share their retries.
func (t *tx) sharingFailure(task *wire.Task, s *wire.Stage) []*wire.Task {
	isDivided := s.Run == jobfile.Elastic && s.MaxTasks > 0
	if isDivided && stagekind.Of(s.Kind).FailsExternally {
		return t.tasks(s.Job, s.Name)
	}
	return []*wire.Task{task}
}

// putTasks stores a stage's pending tasks with the indexes [from, to).
func (t *tx) putTasks(s *wire.Stage, from, to int) {
	for index := from; index < to; index++ {
		t.put(tableTasks, t.newTask(s.Job, s.Name, index))
	}
}

// newTask returns a pending task, without storing it.
func (t *tx) newTask(job, stage string, index int) *wire.Task {
	task := &wire.Task{ID: TaskID(job, stage, index), Job: job, Stage: stage, Index: index, Status: wire.Pending}
	task.CreateIndex = t.index
	task.ModifyIndex = t.index
	return task
}

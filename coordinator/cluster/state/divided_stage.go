package state

import (
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// divideIfLarge turns a stage with MaxTasks into an elastic stage, if its dataset is large enough. The size is not known until the
// stage is ready.
func (t *tx) divideIfLarge(s *wire.Stage) {
	if s.MaxTasks <= s.Tasks {
		return
	}
	d := t.view().datasetOf(s)
	if d == nil || d.Events < wire.MinDividedEvents {
		return
	}
	t.putTasks(s, s.Tasks, s.MaxTasks)
	s.Run = jobfile.Elastic
	s.Tasks = s.MaxTasks
	s.Min = 1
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

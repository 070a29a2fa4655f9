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
	d := (&View{txn: t.Txn}).datasetOf(s)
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
	for k := from; k < to; k++ {
		task := wire.Task{ID: TaskID(s.Job, s.Name, k), Job: s.Job, Stage: s.Name, Index: k, Status: wire.Pending}
		task.CreateIndex = t.index
		task.ModifyIndex = t.index
		t.put(tableTasks, &task)
	}
}

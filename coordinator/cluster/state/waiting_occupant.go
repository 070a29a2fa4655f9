package state

import (
	"fmt"

	"cohort/coordinator/wire"
)

// WithOccupant returns a stage, or a copy whose reason names a job that runs where the stage waits for room. Alerts do not use it,
// because their text would change with every task.
func (v *View) WithOccupant(w *Watch, s *wire.Stage) *wire.Stage {
	if s.Status != wire.Pending || s.Waits > 0 || v.explainLack(w, s) != "" {
		return s
	}
	task := v.findOccupant(s)
	if task == nil {
		return s
	}
	v.Task(w, task.ID) // add the task to w, because the reason changes when it ends
	occupant := "job " + task.Job
	if task.Job == s.Job {
		occupant = "its job's stage " + task.Stage
	}
	extended := *s
	extended.Reason += fmt.Sprintf("; %s runs on worker %s", occupant, task.Node)
	return &extended
}

// findOccupant returns a task on a worker that could run a stage if it had room, or nil. It prefers another job's task that holds
// the kind of resource for which the stage waits.
func (v *View) findOccupant(s *wire.Stage) (occupant *wire.Task) {
	memoryMB := v.MemoryFor(s)
	kind := v.GPUKindFor(nil, s)
	for _, n := range v.eligibleWorkers(nil, s) {
		if !n.Usable() || v.tasksThatFit(n, kind.Restrict(n).Resources, s, memoryMB) == 0 {
			continue
		}
		tasks := v.TasksOf(nil, n.ID)
		free := FreeResources(n, tasks)
		if !NeedsIsolation(s) && v.tasksThatFit(n, free, s, memoryMB) >= minimumTasks(s) {
			continue
		}
		lacksGPU := requiresGPU(s) && v.tasksOnGPUs(n, free, s) == 0
		for _, task := range tasks {
			isInTheWay := task.Granted.Cores > 0 // a replica holds no core
			if lacksGPU {
				isInTheWay = task.Granted.GPUs != wire.GPUs{}
			}
			switch {
			case task.Job == s.Job && task.Stage == s.Name:
			case task.Job != s.Job && isInTheWay:
				return task
			case occupant == nil || isInTheWay:
				occupant = task
			}
		}
	}
	return occupant
}

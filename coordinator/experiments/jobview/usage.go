package jobview

import (
	"maps"
	"slices"

	"cohort/coordinator/wire"
)

// sumUsage returns the usage of tasks, or nil if none has reported any.
func sumUsage(tasks []*wire.Task) *wire.StageUsage {
	var sum wire.StageUsage
	started, reported := 0, 0
	for _, task := range tasks {
		started += task.Attempt
		if task.Usage != nil {
			sum.Usage = sum.Plus(task.Usage.Usage)
			reported += task.Usage.Attempts
		}
	}
	if reported == 0 {
		return nil
	}
	sum.Partial = reported < started
	return &sum
}

// workersOf returns the sorted IDs of the workers on which tasks run or have last run, and of those in a stage's history.
func workersOf(tasks []*wire.Task, history []wire.TrainingWorker) []string {
	workers := map[string]bool{}
	for _, worker := range history {
		workers[worker.Node] = true
	}
	for _, task := range tasks {
		if task.Node != "" {
			workers[task.Node] = true
		} else if task.Usage != nil {
			workers[task.Usage.Node] = true
		}
	}
	return slices.Sorted(maps.Keys(workers))
}

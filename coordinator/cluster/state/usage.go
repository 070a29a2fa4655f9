package state

import (
	"cmp"
	"maps"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// putUsage adds the usage of an attempt that has ended without a result.
func (t *tx) putUsage(c wire.PutUsage) (string, *wire.Error) {
	task := t.task(c.Task)
	if task == nil {
		return "", refuseWith(wire.CodeNotFound, "no task %s", c.Task)
	}
	t.addUsage(task, c)
	return task.ID, nil
}

// addUsage adds an attempt's usage to its task, and returns the task as it is then stored. Tokens rise, so a repeated report is
// recognized and ignored.
func (t *tx) addUsage(task *wire.Task, c wire.PutUsage) *wire.Task {
	known := cmp.Or(task.Usage, &wire.TaskUsage{Token: task.CreateIndex})
	if c.Token <= known.Token || t.level() < featurelevel.Benchmarks {
		return task
	}
	t.setTask(*task, func(task *wire.Task) {
		task.Usage = &wire.TaskUsage{Usage: known.Plus(c.Usage), Attempts: known.Attempts + 1, Token: c.Token, Node: c.Node}
	})
	return t.task(task.ID)
}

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

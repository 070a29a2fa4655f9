package state

import (
	"cmp"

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

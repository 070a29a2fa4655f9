package placement_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/wire"
)

func TestDecide_KeepsJobWithinWorkerLimit(t *testing.T) {
	c := newCluster(t)
	for _, n := range []string{"a", "b", "c", "d"} {
		c.Node(n, 1)
	}
	train := elastic(1, 2)
	train.WorkerLimit = 2
	beside := schedulertest.Stage("features", jobfile.Batch, 1)
	beside.WorkerLimit = 2
	c.Submit("j", 0, beside, train)
	c.Decide()
	c.Expect("workers after the first decision", 2, len(c.granted("j")))
	c.Decide()
	c.Expect("workers after the second decision", 2, len(c.granted("j")))

	for _, k := range c.Running() {
		if k.Stage == beside.Name {
			c.Apply(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token})
		}
	}
	c.Decide()
	c.Expect("workers of the training alone", 2, len(c.granted("j")))
}

package placement_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

func TestDecide_KeepsJobWithinWorkerLimit(t *testing.T) {
	c := newCluster(t)
	for _, n := range []string{"a", "b", "c", "d"} {
		c.node(n, 1)
	}
	train := elastic(1, 2)
	train.WorkerLimit = 2
	beside := stage("features", jobfile.Batch, 1)
	beside.WorkerLimit = 2
	c.submit("j", 0, beside, train)
	c.decide()
	c.expect("workers after the first decision", 2, len(c.granted("j")))
	c.decide()
	c.expect("workers after the second decision", 2, len(c.granted("j")))

	for _, k := range c.running() {
		if k.Stage == beside.Name {
			c.apply(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token})
		}
	}
	c.decide()
	c.expect("workers of the training alone", 2, len(c.granted("j")))
}

package placement_test

import (
	"fmt"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// commandStage returns an exec stage with the given maximum of cores, and a share of a GPU in percent.
func commandStage(cores, gpu int) wire.Stage {
	s := schedulertest.Stage("fit", jobfile.Batch, 1)
	s.Kind = stagekind.Exec
	s.Settings = fmt.Appendf(nil, `{"cores":%d}`, cores)
	s.GPU = gpu
	s.Retries = 2
	return s
}

func (c *cluster) addExecNode(id string, resources wire.Resources) {
	c.Must(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{
		ID: id, Session: "s", Exec: true, Stages: stagekind.Versions(), Resources: resources,
	}})
}

func TestDecide_GrantsCommandsFreeCoresUpToTheirMaximum(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.addExecNode("a", wire.Resources{Cores: 8})
	for k, cores := range []int{0, 4, 16, 2} {
		c.Submit(fmt.Sprint("job", k), 0, commandStage(cores, 0))
	}
	c.Decide()

	got := map[string]int{}
	for _, k := range c.Running() {
		got[k.Job] = k.Granted.Cores
	}
	c.Expect("the cores of the running commands", map[string]int{"job0": 1, "job1": 4, "job2": 3}, got)
}

func TestDecide_KeepsACoreForEachGPUThatCommandsLeaveFree(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.addExecNode("a", wire.Resources{Cores: 8, GPUs: wire.GPUs{100, 100}})
	c.Submit("first", 0, commandStage(8, 100))
	c.Submit("second", 0, commandStage(8, 100))
	c.Decide()

	got := map[string]wire.Resources{}
	for _, k := range c.Running() {
		got[k.Job] = k.Granted
	}
	want := map[string]wire.Resources{"first": {Cores: 7, GPUs: wire.GPUs{100}}, "second": {Cores: 1, GPUs: wire.GPUs{0, 100}}}
	c.Expect("the resources of the commands", want, got)
}

func TestDecide_RetriesOnAnotherWorkerIfASecretIsMissing(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.addExecNode("lacking", wire.Resources{Cores: 8, GPUs: wire.GPUs{100, 100}})
	c.addExecNode("other", wire.Resources{Cores: 2, GPUs: wire.GPUs{100}})
	c.Submit("job", 0, commandStage(0, 100))
	c.Decide()
	first := c.Running()[0]
	c.Expect("the first worker", "lacking", first.Node)

	result := wire.TaskResult{Task: first.ID, Token: first.Token, Error: "no secret", Cause: wire.CauseTask, LacksSecret: true}
	c.Must(wire.CmdTaskResult, result)
	c.Now += state.MaxPause
	c.Decide()

	c.Expect("the worker of the retry", "other", c.Running()[0].Node)
}

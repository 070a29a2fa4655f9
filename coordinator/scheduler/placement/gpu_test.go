package placement_test

import (
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/wire"
)

// asks returns a stage of one task that needs a share of a GPU, in percent.
func asks(percent int, orCPU bool) wire.Stage {
	s := schedulertest.Stage("train", jobfile.Batch, 1)
	s.GPU, s.OrCPU = percent, orCPU
	return s
}

// gpus returns a job's shares of the first two GPUs of its node, or {-1, 0} if the job is not running.
func (c *cluster) gpus(job string) [2]int {
	for _, k := range c.Running() {
		if k.Job == job {
			return [2]int{k.Granted.GPUs[0], k.Granted.GPUs[1]}
		}
	}
	return [2]int{-1}
}

func TestGPUs_TasksShareGPUByMemoryFraction(t *testing.T) {
	c := newCluster(t)
	c.Node("many-cores", 8)
	c.GPUNode("gpus", 4, 2)
	c.Submit("half", 0, asks(50, false))
	c.Decide()
	c.Submit("whole", 0, asks(100, false))
	c.Decide()
	c.Submit("third", 0, asks(30, false))
	c.Submit("waits", 0, asks(100, false))
	c.Decide()
	for job, want := range map[string][2]int{"half": {50, 0}, "whole": {0, 100}, "third": {30, 0}, "waits": {-1, 0}} {
		c.Expect(job, want, c.gpus(job))
	}
	if s, _ := c.Store.Read().Stage(nil, "waits", "train"); !strings.Contains(s.Reason, "100 % of a GPU") {
		t.Errorf("who waits for a GPU is told %q", s.Reason)
	}
}

func TestGPUs_TaskWithOptionalGPUFallsBackToCPU(t *testing.T) {
	c := newCluster(t)
	c.GPUNode("gpu", 2, 1)
	c.Node("many-cores", 8)
	c.Submit("first", 0, asks(100, true))
	c.Submit("second", 0, asks(100, true))
	c.Decide()
	c.Expect("a free GPU is taken", [2]int{100, 0}, c.gpus("first"))
	c.Expect("otherwise the CPU", [2]int{0, 0}, c.gpus("second"))
}

package placement_test

import (
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// asks returns a stage of one task that needs a share of a GPU, in percent.
func asks(percent int, orCPU bool) wire.Stage {
	s := stage("train", jobfile.Batch, 1)
	s.GPU, s.OrCPU = percent, orCPU
	return s
}

// gpus returns a job's shares of the first two GPUs of its node, or {-1, 0} if the job is not running.
func (c *cluster) gpus(job string) [2]int {
	for _, k := range c.running() {
		if k.Job == job {
			return [2]int{k.Granted.GPUs[0], k.Granted.GPUs[1]}
		}
	}
	return [2]int{-1}
}

func TestGPUs_TasksShareGPUByMemoryFraction(t *testing.T) {
	c := newCluster(t)
	c.node("many-cores", 8)
	c.gpuNode("gpus", 4, 2)
	c.submit("half", 0, asks(50, false))
	c.decide()
	c.submit("whole", 0, asks(100, false))
	c.decide()
	c.submit("third", 0, asks(30, false))
	c.submit("waits", 0, asks(100, false))
	c.decide()
	for job, want := range map[string][2]int{"half": {50, 0}, "whole": {0, 100}, "third": {30, 0}, "waits": {-1, 0}} {
		c.expect(job, want, c.gpus(job))
	}
	if s, _ := c.s.Read().Stage(nil, "waits", "train"); !strings.Contains(s.Reason, "100 % of a GPU") {
		t.Errorf("who waits for a GPU is told %q", s.Reason)
	}
}

func TestGPUs_TaskWithOptionalGPUFallsBackToCPU(t *testing.T) {
	c := newCluster(t)
	c.gpuNode("gpu", 2, 1)
	c.node("many-cores", 8)
	c.submit("first", 0, asks(100, true))
	c.submit("second", 0, asks(100, true))
	c.decide()
	c.expect("a free GPU is taken", [2]int{100, 0}, c.gpus("first"))
	c.expect("else the processor", [2]int{0, 0}, c.gpus("second"))
}

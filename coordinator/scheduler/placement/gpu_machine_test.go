package placement_test

import (
	"fmt"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// onGPUs returns an elastic training stage with up to maxTasks tasks, each of which needs the given percentage of a
// GPU.
func onGPUs(maxTasks, percent int) wire.Stage {
	s := elastic(1, maxTasks)
	s.GPU = percent
	return s
}

func newGPUMachine(t *testing.T) *cluster {
	t.Helper()
	c := newCluster(t)
	c.GPUNode("a", 16, 4)
	return c
}

// use returns the resources of a job's tasks, or of all tasks if job is empty.
func (c *cluster) use(job string) (sum wire.Resources) {
	for _, k := range c.Running() {
		if job == "" || k.Job == job {
			sum = sum.Plus(k.Granted)
		}
	}
	return sum
}

// end completes the first running task of a job.
func (c *cluster) end(job string) {
	for _, k := range c.Running() {
		if k.Job == job {
			c.Apply(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token})
			return
		}
	}
}

func TestGPUs_TasksTakeOnlyTheCoresThatTheyNeed(t *testing.T) {
	for percent, want := range map[int]wire.Resources{100: {Cores: 8}, 25: {Cores: 16}} {
		c := newGPUMachine(t)
		for k := range 400 / percent {
			c.Submit(fmt.Sprint(k), 0, onGPUs(1, percent))
			c.Decide()
		}
		want.GPUs = wire.GPUs{100, 100, 100, 100}
		c.Expect(fmt.Sprint("jobs of ", percent), want, c.use(""))
	}
}

func TestGPUs_CPUJobLeavesCoresForTheGPUs(t *testing.T) {
	c := newCluster(t)
	c.GPUNode("a", 16, 4)
	c.Submit("cpu", 0, elastic(1, 1))
	c.Decide()
	c.Submit("gpu", 0, onGPUs(4, 100))
	c.Decide()
	c.Expect("cpu", wire.Resources{Cores: 1}, c.use("cpu"))
	c.Expect("gpu", wire.Resources{Cores: 8, GPUs: wire.GPUs{100, 100, 100, 100}}, c.use("gpu"))
}

func TestGPUs_FractionalTasksSpreadAcrossGPUs(t *testing.T) {
	c := newGPUMachine(t)
	for k := range 4 {
		c.Submit(fmt.Sprint(k), 0, onGPUs(1, 25))
		c.Decide()
	}
	c.Expect("shares", wire.GPUs{25, 25, 25, 25}, c.use("").GPUs)
}

func TestGPUs_LaterFractionalTasksDoNotStarveWholeGPUJob(t *testing.T) {
	c := newGPUMachine(t)
	for k := range 4 {
		c.Submit(fmt.Sprint("early", k), 0, onGPUs(1, 25))
	}
	c.Decide()
	c.Submit("whole", 0, onGPUs(1, 100))
	for k := range 12 {
		c.Submit(fmt.Sprint("late", k), 0, onGPUs(1, 25))
	}
	c.Decide()
	c.Expect("one GPU is reserved", wire.GPUs{25, 100, 100, 100}, c.use("").GPUs)
	c.end("early0")
	c.Decide()
	c.Expect("whole", wire.GPUs{100}, c.use("whole").GPUs)
}

func TestGPUs_EarlierSearchFreesGPUForWholeGPUJob(t *testing.T) {
	c := newGPUMachine(t)
	var trials []wire.Stage
	for k := range 8 {
		s := asks(25, false)
		if s.Name = fmt.Sprint("trial", k); k >= 4 {
			s.After = []string{fmt.Sprint("trial", k-4)}
		}
		trials = append(trials, s)
	}
	c.Submit("search", 0, trials...)
	c.Decide()
	c.Submit("whole", 0, onGPUs(1, 100))
	c.end("search")
	c.Decide()
	c.Expect("the next trial joins another trial", wire.GPUs{0, 50, 25, 25}, c.use("search").GPUs)
	c.Expect("whole", wire.GPUs{100}, c.use("whole").GPUs)
}

func TestGPUs_UnsatisfiableStageReservesNothing(t *testing.T) {
	c := newGPUMachine(t)
	huge := onGPUs(1, 100)
	huge.Resources.MemoryMB = 1 << 30
	for k := range 16 {
		if k == 4 {
			c.Submit("huge", 0, huge)
		}
		c.Submit(fmt.Sprint(k), 0, onGPUs(1, 25))
		c.Decide()
	}
	c.Expect("shares", wire.GPUs{100, 100, 100, 100}, c.use("").GPUs)
}

func TestGPUs_ElasticJobGrowsToOneTaskPerGPU(t *testing.T) {
	for _, orCPU := range []bool{false, true} {
		c := newGPUMachine(t)
		c.Submit("first", 0, onGPUs(1, 100))
		c.Decide()
		s := onGPUs(8, 50)
		s.OrCPU = orCPU
		c.Submit("j", 0, s)
		c.Decide()
		c.Expect("beside another job", wire.Resources{Cores: 6, GPUs: wire.GPUs{0, 50, 50, 50}}, c.use("j"))
		c.end("first")
		c.Decide()
		c.Expect("alone", wire.GPUs{50, 50, 50, 50}, c.use("j").GPUs)
		c.Submit("low", -1, elastic(1, 1))
		c.Decide()
		c.Expect("tasks that have no place do not hold back a lower priority", 1, len(c.granted("low")))
	}
}

func TestGPUs_HigherPriorityJobPreemptsIndividualGPUs(t *testing.T) {
	c := newGPUMachine(t)
	c.Submit("low", 0, onGPUs(4, 100))
	c.Decide()
	c.Submit("high", 1, onGPUs(3, 100))
	c.Decide()
	c.Expect("preempted", 3, c.leave())
	c.Decide()
	c.Expect("tasks", []int{6, 2}, []int{c.use("high").Cores, c.use("low").Cores})
}

func TestGPUs_HigherPriorityJobPreemptsAllTasksOnSharedGPU(t *testing.T) {
	c := newGPUMachine(t)
	c.Submit("low1", 0, onGPUs(4, 25))
	c.Submit("low2", 0, onGPUs(4, 25))
	c.Decide()
	c.Submit("high", 1, onGPUs(1, 100))
	c.Decide()
	c.Expect("preempted", 2, c.leave())
	c.Decide()
	c.Expect("high", 2, c.use("high").Cores)
}

func TestGPUs_ReservationDoesNotStallLowerPriorityJobs(t *testing.T) {
	c := newCluster(t)
	c.GPUNode("a", 16, 1)
	c.Submit("runs", 1, onGPUs(1, 25))
	c.Decide()
	c.Submit("whole", 1, onGPUs(1, 100))
	c.Submit("behind", 1, onGPUs(1, 25))
	c.Submit("cpu", 0, elastic(1, 1))
	c.Decide()
	c.Expect("nodes of behind and cpu", []int{0, 1}, []int{len(c.granted("behind")), len(c.granted("cpu"))})
}

func TestGPUs_WaitingStageReservesAllGPUsItNeeds(t *testing.T) {
	c := newCluster(t)
	c.GPUNode("a", 16, 2)
	c.Submit("early", 0, onGPUs(1, 25))
	c.Decide()
	both := onGPUs(2, 100)
	both.Min = 2
	c.Submit("both", 0, both)
	c.Submit("late", 0, onGPUs(1, 25))
	c.Decide()
	c.end("early")
	c.Decide()
	c.Expect("both", wire.GPUs{100, 100}, c.use("both").GPUs)
}

func TestGPUs_FractionalTasksStillSpreadWhileWholeGPUTaskRuns(t *testing.T) {
	c := newGPUMachine(t)
	c.Submit("trial", 0, asks(100, false))
	c.Decide()
	for k := range 3 {
		c.Submit(fmt.Sprint(k), 0, onGPUs(1, 25))
	}
	c.Decide()
	c.Expect("shares", wire.GPUs{100, 25, 25, 25}, c.use("").GPUs)
}

func TestDecide_GrantsSpareCoresOnlyToGPUTasksIfWorkersLendCores(t *testing.T) {
	c := newCluster(t)
	c.GPUNode("a", 16, 4)
	test := schedulertest.Stage("test", jobfile.Batch, 1)
	test.Kind = stagekind.Test
	test.Code = stagekind.VersionAt(stagekind.Test, wire.FeatureLevel)
	for job, s := range map[string]wire.Stage{"training": elastic(1, 1), "test": test, "gpu": onGPUs(4, 100)} {
		c.Submit(job, 0, s)
		c.Decide()
	}
	c.Expect("training", 1, c.use("training").Cores)
	c.Expect("test", 1, c.use("test").Cores)
	c.Expect("gpu", 8, c.use("gpu").Cores)
}

package placement_test

import (
	"fmt"
	"slices"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// newSmallWorkers returns a cluster whose workers have one core each.
func newSmallWorkers(t *testing.T, ids ...string) *cluster {
	t.Helper()
	c := newCluster(t)
	for _, id := range ids {
		c.Node(id, 1)
	}
	return c
}

func commands(tasks int, memoryMB int64) wire.Stage {
	s := schedulertest.Stage("commands", jobfile.Batch, tasks)
	s.Resources.MemoryMB = memoryMB
	return s
}

// settleRecalls decides, and lets recalled tasks leave, until nothing changes.
func (c *cluster) settleRecalls() {
	c.T.Helper()
	c.Decide()
	for c.leave() > 0 {
		c.Decide()
	}
}

// expectTasks checks the number of running tasks of each job.
func (c *cluster) expectTasks(when string, want map[string]int) {
	c.T.Helper()
	got := map[string]int{}
	for _, k := range c.Running() {
		got[k.Job]++
	}
	c.Expect("running tasks "+when, want, got)
}

func (c *cluster) firstTaskOf(job string) *wire.Task {
	running := c.Running()
	return running[slices.IndexFunc(running, func(k *wire.Task) bool { return k.Job == job })]
}

func (c *cluster) finishOneTask(job string) {
	c.T.Helper()
	k := c.firstTaskOf(job)
	c.Must(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token})
	c.settleRecalls()
}

func (c *cluster) loseOneWorker(job string) {
	c.T.Helper()
	c.Must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: c.firstTaskOf(job).Node, Status: wire.NodeDown})
}

func TestDecide_LetsStagesBelowTheirMinimumGiveWay(t *testing.T) {
	for _, test := range []struct {
		name     string
		minimums []int // of the jobs j0, j1 and so on, which each lose workers until one remains
		want     map[string]int
	}{
		{name: "the earliest continues", minimums: []int{2, 2}, want: map[string]int{"j0": 2}},
		{name: "the earliest that fits continues", minimums: []int{3, 2}, want: map[string]int{"j1": 2}},
		{name: "several give way together", minimums: []int{3, 2, 2}, want: map[string]int{"j0": 3}},
		{name: "only the necessary stages give way", minimums: []int{2, 2, 3}, want: map[string]int{"j0": 2, "j1": 1}},
		{name: "none gives way in vain", minimums: []int{3, 3}, want: map[string]int{"j0": 1, "j1": 1}},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newSmallWorkers(t)
			for k, minimum := range test.minimums {
				for n := range minimum {
					c.Node(fmt.Sprint("w", k, n), 1)
				}
				c.Submit(fmt.Sprint("j", k), 0, elastic(minimum, minimum))
				c.Decide()
			}
			for k, minimum := range test.minimums {
				for range minimum - 1 {
					c.loseOneWorker(fmt.Sprint("j", k))
				}
			}
			c.Decide()
			for _, k := range c.Running() {
				if k.Recalled != "" && test.want[k.Job] > 0 {
					t.Errorf("task %s was %s, want its stage to keep it", k.ID, k.Recalled)
				}
			}
			c.settleRecalls()
			c.expectTasks("after the losses", test.want)
		})
	}
}

func TestDecide_KeepsPlaceOfStageThatGaveWay(t *testing.T) {
	c := newSmallWorkers(t, "a", "b", "c", "d", "e")
	c.Submit("large", 0, elastic(3, 3))
	c.Submit("small", 0, elastic(2, 2))
	c.Decide()
	c.loseOneWorker("large")
	c.loseOneWorker("large")
	c.loseOneWorker("small")
	c.settleRecalls()
	c.expectTasks("on two workers", map[string]int{"small": 2})

	c.Submit("later", 0, commands(5, 0))
	c.Node("f", 1)
	c.settleRecalls()
	c.expectTasks("on three workers", map[string]int{"small": 2})
	c.Expect("held back", state.HeldBack{"commands": {Job: "large"}}, c.Queue.HeldBack["later"])
	c.finishOneTask("small")
	c.expectTasks("after the small job", map[string]int{"large": 3})
}

func TestDecide_KeepsPlaceDuringRetryBackoff(t *testing.T) {
	c := newSmallWorkers(t, "a", "b")
	training := elastic(2, 2)
	training.Retries = 1
	c.Submit("urgent", 5, training)
	c.Submit("low", 0, commands(5, 0))
	c.Decide()
	k := c.firstTaskOf("urgent")
	c.Must(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token, Error: "failed", Cause: wire.CauseTask})
	c.settleRecalls()
	c.expectTasks("during the backoff", map[string]int{"urgent": 1})
	c.Now += schedulertest.Hour
	c.Decide()
	c.expectTasks("after the backoff", map[string]int{"urgent": 2})
}

func TestDecide_KeepsTaskBehindBrokenLinkIfItsReplacementHasNoRoom(t *testing.T) {
	c := newSmallWorkers(t, "a", "b")
	c.Submit("low", 0, elastic(2, 2))
	c.Decide()
	for _, id := range []string{"c", "d"} {
		n := wire.Node{ID: id, Session: "s", Resources: wire.Resources{Cores: 1, MemoryMB: 1 << 22}, Stages: stagekind.Versions()}
		c.Must(wire.CmdRegisterNode, wire.RegisterNode{Node: n})
	}
	c.Submit("command", 0, commands(1, 1<<21))
	c.Decide()
	large := elastic(2, 2)
	large.Resources.MemoryMB = 1 << 21 // fits only on c and d
	c.Submit("high", 5, large)
	c.breakLinks("ab")
	c.Decide()
	c.Expect("recalled tasks", 0, c.leave())
}

func TestDecide_ReservesWorkersOnlyAgainstLowerPriorities(t *testing.T) {
	for _, test := range []struct {
		name     string
		priority int
		stage    wire.Stage
		want     map[string]int // after two of the three commands have ended
	}{
		{name: "higher priority", priority: 5, stage: elastic(3, 3), want: map[string]int{"old": 1}},
		{name: "only the minimum", priority: 5, stage: elastic(2, 9), want: map[string]int{"old": 1, "new": 2}},
		{name: "same priority", priority: 0, stage: elastic(3, 3), want: map[string]int{"old": 3}},
		{name: "never fits", priority: 5, stage: elastic(4, 4), want: map[string]int{"old": 3}},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newSmallWorkers(t, "a", "b", "c")
			c.Submit("old", 0, commands(20, 0))
			c.Decide()
			c.Submit("new", test.priority, test.stage)
			c.finishOneTask("old")
			c.finishOneTask("old")
			c.expectTasks("after two commands", test.want)
		})
	}
}

func TestDecide_LetsTheSamePriorityUseReservedWorkers(t *testing.T) {
	c := newSmallWorkers(t, "a", "b")
	c.Submit("low", 0, commands(1, 0))
	c.Decide()
	c.Submit("waiting", 5, elastic(2, 2))
	c.Submit("peer", 5, commands(1, 0))
	c.Decide()
	c.expectTasks("beside the reservation", map[string]int{"low": 1, "peer": 1})
}

func TestDecide_ReservesNothingForStageThatWaitsForItsOwnPriority(t *testing.T) {
	c := newSmallWorkers(t, "a", "b")
	c.Submit("peer", 5, commands(1, 0))
	c.Submit("waiting", 5, elastic(2, 2))
	c.Submit("low", 0, commands(1, 0))
	c.Decide()
	c.expectTasks("while the peer runs", map[string]int{"peer": 1, "low": 1})
}

func TestDecide_ReservesMemoryButNotAgainstReplicas(t *testing.T) {
	c := newSmallWorkers(t)
	n := wire.Node{ID: "a", Session: "s", Resources: wire.Resources{Cores: 8, MemoryMB: 10_000}, Stages: stagekind.Versions()}
	c.Must(wire.CmdRegisterNode, wire.RegisterNode{Node: n})
	c.Submit("low", 0, commands(20, 3000))
	c.Decide()
	c.Submit("high", 5, commands(1, 8000))
	c.finishOneTask("low")
	c.expectTasks("after one command", map[string]int{"low": 2})

	replica := schedulertest.Stage("serve", jobfile.Service, 1)
	replica.Resources = wire.Resources{MemoryMB: 1500}
	c.Submit("replica", -5, replica)
	c.Submit("without-memory", 0, commands(1, 0))
	c.Decide()
	c.expectTasks("beside the reservation", map[string]int{"low": 2, "replica": 1, "without-memory": 1})

	c.Submit("second-replica", -5, replica)
	c.finishOneTask("low")
	c.finishOneTask("low")
	c.expectTasks("once the job can never fit", map[string]int{"low": 2, "replica": 1, "second-replica": 1, "without-memory": 1})
}

func TestDecide_PreemptsSeveralTasksForOnePlace(t *testing.T) {
	c := newSmallWorkers(t)
	n := wire.Node{ID: "a", Session: "s", Resources: wire.Resources{Cores: 8, MemoryMB: 9000}, Stages: stagekind.Versions()}
	c.Must(wire.CmdRegisterNode, wire.RegisterNode{Node: n})
	training := elastic(1, 1)
	training.Resources.MemoryMB = 3000
	for k := range 3 {
		c.Submit(fmt.Sprint("low", k), k, training)
	}
	c.Decide()
	c.Submit("high", 5, commands(1, 6000))
	c.settleRecalls()
	c.expectTasks("after the preemption", map[string]int{"high": 1, "low2": 1})
}

func TestFindWaitingJob_IgnoresGrowthAndJobsThatNeverFit(t *testing.T) {
	c := newSmallWorkers(t, "a", "b")
	c.Submit("grows", 5, elastic(1, 9))
	c.Submit("too-large", 5, elastic(3, 3))
	c.Decide()
	if j := placement.FindWaitingJob(c.Store.Read(), "", 0); j != nil {
		t.Errorf("waiting job = %s, want none", j.ID)
	}
	c.Submit("waits", 5, elastic(2, 2))
	if j := placement.FindWaitingJob(c.Store.Read(), "", 0); j == nil || j.ID != "waits" {
		t.Errorf("waiting job = %+v, want the job waits", j)
	}
}

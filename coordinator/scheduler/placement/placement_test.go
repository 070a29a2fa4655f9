package placement_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestDecide_RunsDiamondGraphAlongsideService(t *testing.T) {
	spec := jobfile.Spec{Name: "diamond", Kind: "graph"}
	spec.Stages = append(spec.Stages, jobfile.GraphNode{Name: "top", Kind: stagekind.Noop}, jobfile.GraphNode{Name: "svc", Kind: stagekind.Idle})
	bottom := jobfile.GraphNode{Name: "bottom", Kind: stagekind.Noop}
	for k := range 48 {
		name := fmt.Sprintf("mid%02d", k)
		spec.Stages = append(spec.Stages, jobfile.GraphNode{Name: name, Kind: stagekind.Noop, After: []string{"top"}})
		bottom.After = append(bottom.After, name)
	}
	spec.Stages = append([]jobfile.GraphNode{bottom}, spec.Stages...) // the job file may list stages in any order
	stages, err := expand.Stages(spec, expand.Run{Level: wire.FeatureLevel})
	if err != nil {
		t.Fatal(err)
	}
	c := newCluster(t)
	c.Node("a", 3)
	c.Node("b", 2)
	c.Submit("j", 0, stages...)
	for step := 0; ; step++ {
		c.Decide()
		if len(c.Running()) > 5 {
			t.Fatalf("%d tasks on 5 cores", len(c.Running()))
		}
		s, _ := c.Store.Read().Stage(nil, "j", "bottom")
		if s.Status == wire.Done {
			break
		}
		if step > 60 {
			t.Fatal("the diamond does not end")
		}
		c.Finish()
	}
	j, _ := c.Store.Read().Job(nil, "j")
	svc, _ := c.Store.Read().Stage(nil, "j", "svc")
	if j.Status != wire.Running || svc.Status != wire.Running {
		t.Errorf("the job is %s, its service %s: want both running", j.Status, svc.Status)
	}
	c.Apply(wire.CmdStopJob, wire.StopJob{Job: "j"})
	if len(c.Running()) != 0 {
		t.Error("something runs on after the stop")
	}
}

func TestDecide_PlacesAllGangTasksOrNone(t *testing.T) {
	c := newCluster(t)
	c.Node("a", 2)
	c.Submit("j", 0, schedulertest.Stage("train", jobfile.Gang, 3))
	c.Decide()
	if n := len(c.Running()); n != 0 {
		t.Fatalf("%d members of 3 run on 2 cores", n)
	}
	c.Node("b", 3)
	c.Decide()
	granted := map[string]int{}
	for _, k := range c.Running() {
		granted[k.Node] += k.Granted.Cores
	}
	if d := cmp.Diff(map[string]int{"a": 1, "b": 2}, granted); d != "" {
		t.Errorf("the gang has other cores than it needs: %s", d)
	}
}

func TestDecide_OrdersJobsByPriorityThenAge(t *testing.T) {
	c := newCluster(t)
	c.Submit("old", 0, schedulertest.Stage("s", jobfile.Batch, 1))
	c.Submit("older-but-low", -1, schedulertest.Stage("s", jobfile.Batch, 1))
	c.Submit("high", 5, schedulertest.Stage("s", jobfile.Batch, 1))
	c.Node("a", 1)
	var order []string
	for range 3 {
		c.Decide()
		order = append(order, c.Running()[0].Job)
		c.Finish()
	}
	if d := cmp.Diff([]string{"high", "old", "older-but-low"}, order); d != "" {
		t.Error(d)
	}
}

func TestDecide_WaitsForRetryBackoff(t *testing.T) {
	c := newCluster(t)
	c.Node("a", 1)
	s := schedulertest.Stage("s", jobfile.Batch, 1)
	s.Retries = 3
	c.Submit("j", 0, s)
	c.Decide()
	k := c.Running()[0]
	c.Apply(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token, Error: "x", Cause: wire.CauseTask})
	if n := c.Decide(); n != 0 {
		t.Fatal("placed during its pause")
	}
	_, next, _ := placement.Decide(c.Store.Read(), c.Now, placement.Queue{})
	if next <= c.Now {
		t.Fatalf("next is %d, now %d", next, c.Now)
	}
	c.Now = next
	c.Decide()
	if len(c.Running()) != 1 {
		t.Error("not placed after its pause")
	}
}

func TestDecide_IgnoresRetryBackoffAfterClockIsSetBack(t *testing.T) {
	c := newCluster(t)
	c.Node("a", 1)
	s := schedulertest.Stage("s", jobfile.Batch, 1)
	s.Retries = 3
	c.Submit("j", 0, s)
	c.Decide()
	k := c.Running()[0]
	c.Apply(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token, Error: "x", Cause: wire.CauseTask})
	c.Now -= 3_600_000
	if c.Decide(); len(c.Running()) != 1 {
		t.Error("the task waits for an hour")
	}
}

// No node is overcommitted, a node that is down has no tasks, and the same state always gives the same decisions.
func TestDecide_NeverExceedsNodeCapacity(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := newCluster(t)
		for k := range rapid.IntRange(1, 4).Draw(t, "nodes") {
			c.GPUNode(fmt.Sprint("n", k), rapid.IntRange(1, 5).Draw(t, "cores"), rapid.IntRange(0, 2).Draw(t, "gpus"))
		}
		for k := range rapid.IntRange(1, 12).Draw(t, "steps") {
			switch rapid.IntRange(0, 4).Draw(t, "what") {
			case 0, 1:
				run := rapid.SampledFrom([]jobfile.RunKind{jobfile.Batch, jobfile.Gang, jobfile.Service}).Draw(t, "run")
				s := schedulertest.Stage("s", run, rapid.IntRange(1, 6).Draw(t, "tasks"))
				s.Resources.Cores = rapid.IntRange(1, 3).Draw(t, "need")
				s.GPU, s.OrCPU = rapid.SampledFrom([]int{0, 30, 50, 100}).Draw(t, "gpu"), rapid.Bool().Draw(t, "or CPU")
				c.Submit(fmt.Sprint("j", k), rapid.IntRange(-1, 1).Draw(t, "priority"), s)
			case 2:
				c.Finish()
			case 3:
				c.Apply(wire.CmdNodeStatus, wire.SetNodeStatus{
					Node: "n0", Status: rapid.SampledFrom([]wire.NodeStatus{wire.NodeDown, wire.NodeDraining, wire.NodeReady}).Draw(t, "status"),
				})
			case 4:
				c.Now += 500
			}
			first, _, _ := placement.Decide(c.Store.Read(), c.Now, placement.Queue{})
			again, _, _ := placement.Decide(c.Store.Read(), c.Now, placement.Queue{})
			if d := cmp.Diff(first, again); d != "" {
				t.Fatal("two decisions on one state: " + d)
			}
			c.Decide()
			c.check(t)
		}
	})
}

func (c *cluster) check(t *rapid.T) {
	v := c.Store.Read()
	for _, n := range v.Nodes(nil) {
		tasks := v.TasksOf(nil, n.ID)
		if free := state.FreeResources(n, tasks); !free.Covers(wire.Resources{}) {
			t.Fatalf("node %s is over-booked: %+v", n.ID, free)
		}
		if n.Status == wire.NodeDown && len(tasks) > 0 {
			t.Fatalf("node %s is down and runs %d tasks", n.ID, len(tasks))
		}
	}
	for _, j := range v.Jobs(nil, 0) {
		for _, s := range v.Stages(nil, j.ID) {
			held := 0
			for _, k := range v.Tasks(nil, j.ID, s.Name) {
				if k.Status == wire.Running {
					held++
				}
			}
			if s.Run == jobfile.Gang && held != 0 && held != s.Tasks {
				t.Fatalf("%d of %d members run", held, s.Tasks)
			}
		}
	}
}

// BenchmarkTransitions measures task transitions (assigned, done) per second, with 100,000 finished jobs in the state.
func BenchmarkTransitions(b *testing.B) {
	c := newCluster(b)
	c.Node("a", 64)
	for k := range 100_000 {
		id := fmt.Sprint("old", k)
		c.Submit(id, 0, schedulertest.Stage("s", jobfile.Batch, 1))
		c.Apply(wire.CmdStopJob, wire.StopJob{Job: id})
	}
	n := 0
	for b.Loop() {
		c.Submit(fmt.Sprint("j", n), 0, schedulertest.Stage("s", jobfile.Batch, 64))
		c.Decide()
		c.Finish()
		n++
	}
	b.ReportMetric(float64(128*n)/b.Elapsed().Seconds(), "transitions/s")
	b.ReportMetric(0, "ns/op")
}

// BenchmarkList measures listing a page of 200 jobs out of 100,000.
func BenchmarkList(b *testing.B) {
	c := newCluster(b)
	for k := range 100_000 {
		c.Submit(fmt.Sprint("old", k), 0, schedulertest.Stage("s", jobfile.Batch, 1))
	}
	for b.Loop() {
		v := c.Store.Read()
		for _, j := range v.Jobs(nil, 200) {
			jobview.Of(v, nil, j, 0)
		}
	}
}

func TestDecide_PlacesExecTasksOnlyOnWorkersThatAllowExec(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.Node("a", 8)
	c.Node("z", 1)
	s := schedulertest.Stage("run", jobfile.Batch, 3)
	s.Kind = stagekind.Exec
	s.Resources.MemoryMB = 5
	c.Submit("j", 0, s, schedulertest.Stage("other", jobfile.Batch, 1))
	c.Decide()
	where := func() map[string]string {
		m := map[string]string{}
		for _, k := range c.Running() {
			m[k.ID] = k.Node
		}
		return m
	}
	if d := cmp.Diff(map[string]string{"j/other/0": "a"}, where()); d != "" {
		t.Error(d)
	}
	run, _ := c.Store.Read().Stage(nil, "j", "run")
	if want := "waits for a worker that allows exec stages, with free cores and 5 MB of free memory"; run.Reason != want {
		t.Errorf("reason %q, want %q", run.Reason, want)
	}
	refused := c.Apply(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: "j/run/0", Node: "a", Session: "s"}}})
	if refused.Code != wire.CodeConflict || !strings.Contains(refused.Error, "node a allows no exec stages") {
		t.Errorf("outcome %+v", refused)
	}
	c.Apply(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{
		ID: "m", Session: "s", Exec: true, Stages: stagekind.Versions(), Resources: wire.Resources{Cores: 2, MemoryMB: 8},
	}})
	c.Decide()
	if d := cmp.Diff(map[string]string{"j/other/0": "a", "j/run/0": "m"}, where()); d != "" { // the node has memory for only one task
		t.Error(d)
	}
}

package placement_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// cluster is a state store with a fake leader. It uses neither Raft nor a real clock.
type cluster struct {
	t     rapid.TB
	s     *state.Store
	index uint64
	now   int64
}

func newCluster(t rapid.TB) *cluster { return &cluster{t: t, s: state.New(), now: 1000} }

func (c *cluster) apply(n wire.Number, body any) wire.Outcome {
	c.t.Helper()
	env, err := state.Envelope(n, body, "test", "")
	if err != nil {
		c.t.Fatal(err)
	}
	c.index++
	env.Time = c.now
	return c.s.Apply(c.index, env)
}

func (c *cluster) node(id string, cores int) { c.gpuNode(id, cores, 0) }

// gpuNode registers a node with the given numbers of cores and GPUs.
func (c *cluster) gpuNode(id string, cores, gpus int) {
	c.t.Helper()
	have := wire.Resources{Cores: cores, MemoryMB: 1 << 20}
	for k := range gpus {
		have.GPUs[k] = 100
	}
	c.apply(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: id, Session: "s", Resources: have, Stages: stagekind.Versions()}})
}

func (c *cluster) submit(id string, priority int, stages ...wire.Stage) {
	c.t.Helper()
	if out := c.apply(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: id, Priority: priority}, Stages: stages}); out.Code != wire.OK {
		c.t.Fatal(out.Error)
	}
}

// decide applies the decisions of Decide until there are no more, and returns the number of
// commands.
func (c *cluster) decide() int {
	c.t.Helper()
	for n := 0; ; n++ {
		decisions, _ := placement.Decide(c.s.Read(), c.now)
		if len(decisions) == 0 {
			return n
		}
		for _, d := range decisions {
			if out := c.apply(d.Number, d.Body); out.Code != wire.OK {
				c.t.Fatalf("a decision was refused: %s", out.Error)
			}
		}
	}
}

func (c *cluster) running() []*wire.Task {
	var all []*wire.Task
	for _, n := range c.s.Read().Nodes(nil) {
		all = append(all, c.s.Read().TasksOf(nil, n.ID)...)
	}
	return all
}

// finish ends all running tasks except services.
func (c *cluster) finish() {
	for _, k := range c.running() {
		if s, _ := c.s.Read().Stage(nil, k.Job, k.Stage); s.Run != jobfile.Service {
			c.apply(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token})
		}
	}
}

func stage(name string, run jobfile.RunKind, tasks int, after ...string) wire.Stage {
	return wire.Stage{Name: name, Kind: stagekind.Noop, Run: run, Tasks: tasks, After: after, Resources: wire.Resources{Cores: 1}}
}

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
	stages, err := placement.Expand(spec, placement.Run{})
	if err != nil {
		t.Fatal(err)
	}
	c := newCluster(t)
	c.node("a", 3)
	c.node("b", 2)
	c.submit("j", 0, stages...)
	for step := 0; ; step++ {
		c.decide()
		if len(c.running()) > 5 {
			t.Fatalf("%d tasks on 5 cores", len(c.running()))
		}
		s, _ := c.s.Read().Stage(nil, "j", "bottom")
		if s.Status == wire.Done {
			break
		}
		if step > 60 {
			t.Fatal("the diamond does not end")
		}
		c.finish()
	}
	j, _ := c.s.Read().Job(nil, "j")
	svc, _ := c.s.Read().Stage(nil, "j", "svc")
	if j.Status != wire.Running || svc.Status != wire.Running {
		t.Errorf("the job is %s, its service %s: want both running", j.Status, svc.Status)
	}
	c.apply(wire.CmdStopJob, wire.StopJob{Job: "j"})
	if len(c.running()) != 0 {
		t.Error("something runs on after the stop")
	}
}

func TestDecide_PlacesAllGangTasksOrNone(t *testing.T) {
	c := newCluster(t)
	c.node("a", 2)
	c.submit("j", 0, stage("train", jobfile.Gang, 3))
	c.decide()
	if n := len(c.running()); n != 0 {
		t.Fatalf("%d members of 3 run on 2 cores", n)
	}
	c.node("b", 3)
	c.decide()
	granted := map[string]int{}
	for _, k := range c.running() {
		granted[k.Node] += k.Granted.Cores
	}
	if d := cmp.Diff(map[string]int{"a": 1, "b": 2}, granted); d != "" {
		t.Errorf("the gang has other cores than it needs: %s", d)
	}
}

func TestDecide_OrdersJobsByPriorityThenAge(t *testing.T) {
	c := newCluster(t)
	c.submit("old", 0, stage("s", jobfile.Batch, 1))
	c.submit("older-but-low", -1, stage("s", jobfile.Batch, 1))
	c.submit("high", 5, stage("s", jobfile.Batch, 1))
	c.node("a", 1)
	var order []string
	for range 3 {
		c.decide()
		order = append(order, c.running()[0].Job)
		c.finish()
	}
	if d := cmp.Diff([]string{"high", "old", "older-but-low"}, order); d != "" {
		t.Error(d)
	}
}

func TestDecide_WaitsForRetryBackoff(t *testing.T) {
	c := newCluster(t)
	c.node("a", 1)
	s := stage("s", jobfile.Batch, 1)
	s.Retries = 3
	c.submit("j", 0, s)
	c.decide()
	k := c.running()[0]
	c.apply(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token, Error: "x", Cause: wire.CauseTask})
	if n := c.decide(); n != 0 {
		t.Fatal("placed during its pause")
	}
	_, next := placement.Decide(c.s.Read(), c.now)
	if next <= c.now {
		t.Fatalf("next is %d, now %d", next, c.now)
	}
	c.now = next
	c.decide()
	if len(c.running()) != 1 {
		t.Error("not placed after its pause")
	}
}

func TestDecide_IgnoresRetryBackoffAfterClockIsSetBack(t *testing.T) {
	c := newCluster(t)
	c.node("a", 1)
	s := stage("s", jobfile.Batch, 1)
	s.Retries = 3
	c.submit("j", 0, s)
	c.decide()
	k := c.running()[0]
	c.apply(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token, Error: "x", Cause: wire.CauseTask})
	c.now -= 3_600_000
	if c.decide(); len(c.running()) != 1 {
		t.Error("the task waits for an hour")
	}
}

// No node is overcommitted, a node that is down has no tasks, and the same state always gives the same decisions.
func TestDecide_NeverExceedsNodeCapacity(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := newCluster(t)
		for k := range rapid.IntRange(1, 4).Draw(t, "nodes") {
			c.gpuNode(fmt.Sprint("n", k), rapid.IntRange(1, 5).Draw(t, "cores"), rapid.IntRange(0, 2).Draw(t, "gpus"))
		}
		for k := range rapid.IntRange(1, 12).Draw(t, "steps") {
			switch rapid.IntRange(0, 4).Draw(t, "what") {
			case 0, 1:
				run := rapid.SampledFrom([]jobfile.RunKind{jobfile.Batch, jobfile.Gang, jobfile.Service}).Draw(t, "run")
				s := stage("s", run, rapid.IntRange(1, 6).Draw(t, "tasks"))
				s.Resources.Cores = rapid.IntRange(1, 3).Draw(t, "need")
				s.GPU, s.OrCPU = rapid.SampledFrom([]int{0, 30, 50, 100}).Draw(t, "gpu"), rapid.Bool().Draw(t, "or CPU")
				c.submit(fmt.Sprint("j", k), rapid.IntRange(-1, 1).Draw(t, "priority"), s)
			case 2:
				c.finish()
			case 3:
				c.apply(wire.CmdNodeStatus, wire.SetNodeStatus{
					Node: "n0", Status: rapid.SampledFrom([]wire.NodeStatus{wire.NodeDown, wire.NodeDraining, wire.NodeReady}).Draw(t, "status"),
				})
			case 4:
				c.now += 500
			}
			first, _ := placement.Decide(c.s.Read(), c.now)
			again, _ := placement.Decide(c.s.Read(), c.now)
			if d := cmp.Diff(first, again); d != "" {
				t.Fatal("two decisions on one state: " + d)
			}
			c.decide()
			c.check(t)
		}
	})
}

func (c *cluster) check(t *rapid.T) {
	v := c.s.Read()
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
	c.node("a", 64)
	for k := range 100_000 {
		id := fmt.Sprint("old", k)
		c.submit(id, 0, stage("s", jobfile.Batch, 1))
		c.apply(wire.CmdStopJob, wire.StopJob{Job: id})
	}
	n := 0
	for b.Loop() {
		c.submit(fmt.Sprint("j", n), 0, stage("s", jobfile.Batch, 64))
		c.decide()
		c.finish()
		n++
	}
	b.ReportMetric(float64(128*n)/b.Elapsed().Seconds(), "transitions/s")
	b.ReportMetric(0, "ns/op")
}

// BenchmarkList measures listing a page of 200 jobs out of 100,000.
func BenchmarkList(b *testing.B) {
	c := newCluster(b)
	for k := range 100_000 {
		c.submit(fmt.Sprint("old", k), 0, stage("s", jobfile.Batch, 1))
	}
	for b.Loop() {
		v := c.s.Read()
		for _, j := range v.Jobs(nil, 200) {
			state.JobView(v, nil, j, 0)
		}
	}
}

func TestDecide_PlacesExecTasksOnlyOnWorkersThatAllowExec(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.node("a", 8)
	c.node("z", 1)
	s := stage("run", jobfile.Batch, 3)
	s.Kind = stagekind.Exec
	s.Resources.MemoryMB = 5
	c.submit("j", 0, s, stage("other", jobfile.Batch, 1))
	c.decide()
	where := func() map[string]string {
		m := map[string]string{}
		for _, k := range c.running() {
			m[k.ID] = k.Node
		}
		return m
	}
	if d := cmp.Diff(map[string]string{"j/other/0": "a"}, where()); d != "" {
		t.Error(d)
	}
	run, _ := c.s.Read().Stage(nil, "j", "run")
	if want := "waits for a worker that allows exec stages, with free cores and 5 MB of free memory"; run.Reason != want {
		t.Errorf("reason %q, want %q", run.Reason, want)
	}
	refused := c.apply(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: "j/run/0", Node: "a", Session: "s"}}})
	if refused.Code != wire.CodeConflict || !strings.Contains(refused.Error, "node a allows no exec stages") {
		t.Errorf("outcome %+v", refused)
	}
	c.apply(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{
		ID: "m", Session: "s", Exec: true, Resources: wire.Resources{Cores: 2, MemoryMB: 8},
	}})
	c.decide()
	if d := cmp.Diff(map[string]string{"j/other/0": "a", "j/run/0": "m"}, where()); d != "" { // the node has memory for only one task
		t.Error(d)
	}
}

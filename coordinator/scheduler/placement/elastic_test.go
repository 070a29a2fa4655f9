package placement_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/wire"
)

func elastic(minTasks, maxTasks int) wire.Stage {
	s := stage("train", jobfile.Elastic, maxTasks)
	s.Min = minTasks
	return s
}

// granted returns the cores that a job has on each node.
func (c *cluster) granted(job string) map[string]int {
	cores := map[string]int{}
	for _, k := range c.running() {
		if k.Job == job {
			cores[k.Node] += k.Granted.Cores
		}
	}
	return cores
}

func (c *cluster) expect(what string, want, got any) {
	c.t.Helper()
	if d := cmp.Diff(want, got); d != "" {
		c.t.Errorf("%s: %s", what, d)
	}
}

func TestElasticStage_GetsOneTaskPerNodeWithAllCoresUnlessWorkersLendThem(t *testing.T) {
	c := newCluster(t)
	c.submit("j", 0, elastic(2, 3))
	c.node("a", 4)
	c.decide()
	c.expect("too few nodes: two tasks share one", map[string]int{"a": 4}, c.granted("j"))
	c.expect("tasks", 2, len(c.running()))
	c.node("b", 2)
	c.node("c", 2)
	c.decide()
	c.expect("it grows to three", map[string]int{"a": 4, "b": 2}, c.granted("j"))
	c.submit("too-large", 0, elastic(3, 3))
	c.decide()
	c.expect("two cores for three", map[string]int{}, c.granted("too-large"))
}

func TestDecide_StartsAllJobsOfEqualPriorityBeforeGrowingAny(t *testing.T) {
	c := newCluster(t)
	c.submit("old", 0, elastic(1, 9))
	c.submit("new", 0, elastic(1, 9))
	for _, n := range []string{"a", "b", "c"} {
		c.node(n, 1)
	}
	// All three nodes are registered before the leader decides.
	c.decide()
	if len(c.granted("new")) != 1 || len(c.granted("old")) != 2 {
		t.Errorf("old has %v, new %v", c.granted("old"), c.granted("new"))
	}
}

// leave ends the recalled tasks, and returns their number.
func (c *cluster) leave() (left int) {
	for _, k := range c.running() {
		if k.Recalled != "" {
			c.apply(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token, Error: k.Recalled, Cause: wire.CauseDrain})
			left++
		}
	}
	return left
}

func TestDecide_PreemptsLowerPriorityElasticTasks(t *testing.T) {
	c := newCluster(t)
	for _, n := range []string{"a", "b", "c"} {
		c.node(n, 2)
	}
	c.submit("low", 0, elastic(1, 9))
	c.decide()
	c.expect("alone", map[string]int{"a": 2, "b": 2, "c": 2}, c.granted("low"))
	c.submit("high", 5, elastic(1, 2))
	c.decide()
	c.expect("a place for each of two", 2, len(slices.DeleteFunc(c.running(), func(k *wire.Task) bool { return k.Recalled == "" })))
	c.expect("nothing more to say", 0, c.decide())
	c.expect("members that leave", 2, c.leave())
	c.decide()
	c.expect("high has two nodes", 2, len(c.granted("high")))
	c.expect("low goes on", 1, len(c.granted("low")))
	for _, k := range c.running() {
		if k.Job == "high" {
			c.apply(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token})
			break
		}
	}
	if s, _ := c.s.Read().Stage(nil, "high", "train"); s.Status != wire.Done {
		t.Errorf("the first that is through ends the stage, it is %s", s.Status)
	}
	c.decide()
	if got := c.granted("low"); len(got) < 2 {
		t.Errorf("low does not grow again: %v", got)
	}
}

func TestDecide_RecallsElasticTasksFromDrainingNode(t *testing.T) {
	c := newCluster(t)
	c.node("a", 1)
	c.node("b", 1)
	c.submit("j", 0, elastic(1, 2))
	c.decide()
	c.apply(wire.CmdNodeStatus, wire.SetNodeStatus{Node: "a", Status: wire.NodeDraining})
	c.decide()
	c.expect("members that leave", 1, c.leave())
	c.decide()
	c.expect("the other goes on", map[string]int{"b": 1}, c.granted("j"))
}

// roundTest simulates the members of an elastic stage for FormRounds.
type roundTest struct {
	*cluster
	requests map[string]placement.PendingRequest
	memory   placement.Rounds
}

func newRoundTest(t rapid.TB, minTasks, maxTasks int) *roundTest {
	c := &roundTest{newCluster(t), map[string]placement.PendingRequest{}, placement.Rounds{}}
	for k := range maxTasks {
		c.node(string(rune('a'+k)), 1)
	}
	c.submit("j", 0, elastic(minTasks, maxTasks))
	c.decide()
	return c
}

func (c *roundTest) round() *wire.Round {
	r, ok := c.s.Read().Round(nil, "j", "train")
	if !ok {
		return &wire.Round{}
	}
	return r
}

// request records a task's request for the next round.
func (c *roundTest) request(k *wire.Task, steps int, accused string) {
	w := wire.RoundRequest{Task: k.ID, Token: k.Token, Round: c.round().Number, Steps: steps, Accused: accused}
	if old, ok := c.requests[k.ID]; !ok || old.Token != w.Token || old.Round != w.Round {
		c.requests[k.ID] = placement.PendingRequest{RoundRequest: w, At: c.now}
	}
}

// form applies the leader's decisions until there are no more. It advances the fake clock by up to a second when the
// leader waits.
func (c *roundTest) form() *wire.Round {
	c.t.Helper()
	for until := c.now + 1000; ; {
		decisions, next := placement.FormRounds(c.s.Read(), c.requests, c.memory, c.now)
		for _, d := range decisions {
			if out := c.apply(d.Number, d.Body); out.Code != wire.OK {
				c.t.Fatalf("a decision was refused: %s", out.Error)
			}
		}
		if len(decisions) > 0 {
			return c.round()
		}
		if next == 0 || next > until {
			return c.round()
		}
		if next <= c.now {
			c.t.Fatalf("next is %d, now %d", next, c.now)
		}
		c.now = next
	}
}

func tasksOf(r *wire.Round) []string {
	names := []string{}
	for _, m := range r.Members {
		names = append(names, m.Task[len("j/train/"):])
	}
	return names
}

func TestFormRounds_AddsJoiningMembersAndDropsLostMembers(t *testing.T) {
	c := newRoundTest(t, 1, 3)
	all := c.running()
	c.request(all[0], 0, "")
	c.expect("who is ready waits for the others, not for ever", []string{"0"}, tasksOf(c.form()))
	c.request(all[1], 0, "")
	c.request(all[2], 0, "")
	r := c.form()
	c.expect("two join", []string{"0", "1", "2"}, tasksOf(r))
	if !r.Orderly || r.Count != 2 {
		t.Errorf("the second round is %+v", r)
	}
	c.expect("nothing new", r.Number, c.form().Number)

	c.request(all[0], 9, all[2].ID)
	c.request(all[1], 9, all[2].ID)
	begin := c.now
	r = c.form()
	c.expect("one is lost", []string{"0", "1"}, tasksOf(r))
	if r.Orderly || r.Losses != 1 || c.now-begin > 200 {
		t.Errorf("after %d ms %+v", c.now-begin, r)
	}

	c.apply(wire.CmdReleaseTasks, wire.ReleaseTasks{Tasks: []wire.TokenOf{{Task: all[0].ID, Token: all[0].Token}}, Cause: wire.CauseNode})
	begin = c.now
	r = c.form()
	c.expect("the leader knows better than silence", []string{"1"}, tasksOf(r))
	if r.Orderly || r.Losses != 2 || c.now != begin {
		t.Errorf("after %d ms %+v", c.now-begin, r)
	}
	c.apply(wire.CmdRecallTasks, wire.RecallTasks{Tasks: []wire.TokenOf{{Task: all[1].ID, Token: all[1].Token}}, Reason: "x"})
	r = c.form()
	c.expect("nobody is left: the stage is adjourned", []string{}, tasksOf(r))
	c.request(all[2], 0, "")
	c.expect("what is being saved is waited for", []string{}, tasksOf(c.form()))
	c.leave()
	c.expect("then it goes on", []string{"2"}, tasksOf(c.form()))
}

func TestFormRounds_WaitsForMinimumNumberOfMembers(t *testing.T) {
	c := newRoundTest(t, 2, 2)
	all := c.running()
	c.request(all[0], 0, "")
	c.expect("one of two", []string{}, tasksOf(c.form()))
	c.request(all[1], 0, "")
	c.expect("two", []string{"0", "1"}, tasksOf(c.form()))
	c.request(all[0], 3, all[1].ID)
	number := c.round().Number
	c.expect("the one that is left waits", number, c.form().Number)
	c.request(all[1], 3, all[0].ID)
	c.expect("the other was only slow", []string{"0", "1"}, tasksOf(c.form()))
}

// Under any network partition between members, and as long as all members reach the leader, rounds make progress. After
// two broken rounds in a row, either a step was completed or the next round is smaller.
func TestFormRounds_MakesProgressUnderAnyPartition(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(2, 6).Draw(t, "members")
		c := newRoundTest(t, 1, n)
		all := c.running()
		cut := map[[2]string]bool{}
		for a := range n {
			for b := range a {
				if rapid.Bool().Draw(t, "cut") {
					cut[[2]string{all[a].ID, all[b].ID}], cut[[2]string{all[b].ID, all[a].ID}] = true, true
				}
			}
		}
		for _, k := range all {
			c.request(k, 0, "")
		}
		fruitless := 0
		for range 40 {
			r := c.form()
			accused := map[string]string{}
			for _, m := range r.Members {
				for _, peer := range r.Members {
					if cut[[2]string{m.Task, peer.Task}] {
						accused[m.Task] = peer.Task
					}
				}
			}
			broken := len(accused) > 0
			for _, k := range all { // once a round is broken, all of its members request a new round
				if broken || r.Rank(k.ID) < 0 {
					c.request(k, 0, accused[k.ID])
				}
			}
			if fruitless++; !broken {
				fruitless = 0
				c.now += 500 // time passes while the round trains
			}
			if fruitless > 2*n {
				t.Fatalf("%d rounds in a row without a step; the last is %v", fruitless, tasksOf(r))
			}
		}
	})
}

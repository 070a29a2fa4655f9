package placement_test

import (
	"strings"
	"testing"

	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/wire"
)

// startRound returns a stage whose first tasks train together. It runs on the nodes a, b, c and so on.
func startRound(t *testing.T, minTasks, maxTasks, members int) *roundTest {
	t.Helper()
	c := newRoundTest(t, minTasks, maxTasks)
	c.Node("spare", 1)
	for _, k := range c.Running()[:members] {
		c.request(k, 0, "")
	}
	c.form()
	return c
}

// judge applies the decisions of JudgeLinks for the checks by node, and returns the suspended nodes.
func (c *roundTest) judge(byNode map[string]wire.Links) string {
	checks := map[wire.TokenOf]wire.Links{}
	for _, k := range c.Running() {
		if links, ok := byNode[k.Node]; ok {
			checks[wire.TokenOf{Task: k.ID, Token: k.Token}] = links
		}
	}
	var suspended []string
	for _, d := range placement.JudgeLinks(c.Store.Read(), checks, c.memory, c.Now) {
		c.Must(d.Number, d.Body)
		suspended = append(suspended, d.Body.(wire.SuspendNode).Node)
	}
	return strings.Join(suspended, " ")
}

func TestJudgeLinks_IdentifiesFaultyWorkerFromLinkChecks(t *testing.T) {
	type checks = map[string]wire.Links
	for name, tc := range map[string]struct {
		min, members int
		checks       checks
		suspended    string
		next         string // the tasks of the next round
	}{
		"the oldest member is cut off": {2, 3, checks{"a": {"b": false, "c": false}, "b": {"a": false, "c": true}}, "a", "1 2"},
		"a witness decides":            {1, 2, checks{"a": {"b": false, "spare": false}, "b": {"a": false, "spare": true}}, "a", "1"},
		"a newcomer is cut off":        {2, 2, checks{"c": {"a": false, "b": false}}, "c", "0 1"},
		"a newcomer finds trouble":     {2, 2, checks{"c": {"a": false, "b": false}, "a": {"b": false}}, "", "0 1"},
		"a paused member":              {2, 3, checks{"b": {"a": false, "c": true}, "c": {"a": false, "b": true}}, "", "0 1 2"},
		"nobody confirms":              {2, 3, checks{"a": {"b": false, "c": false}}, "", "0 1 2"},
		"all links fail":               {3, 3, checks{"a": {"b": false, "c": false}, "b": {"a": false, "c": false}}, "", "0 1 2"},
		"one link fails":               {2, 3, checks{"a": {"b": false, "c": true}, "b": {"a": false, "c": true}}, "", "0 2"},
	} {
		t.Run(name, func(t *testing.T) {
			c := startRound(t, tc.min, 3, tc.members)
			before := c.round().Number
			c.Expect("suspended workers", tc.suspended, c.judge(tc.checks))
			r := c.form()
			c.Expect("members", tc.next, strings.Join(tasksOf(r), " "))
			if r.Number != before && r.Orderly {
				t.Error("the next round waits for a step over the failed link")
			}
		})
	}
}

func TestFormRounds_AddsWitnessesToTwoWorkerRound(t *testing.T) {
	c := startRound(t, 2, 2, 2)
	c.Expect("two workers", []wire.Witness{{Node: "spare"}}, c.round().Witnesses)
	c = startRound(t, 2, 3, 3)
	c.Expect("three workers", 0, len(c.round().Witnesses))
}

func TestFormRounds_ExcludesPartitionedMemberEvenIfItReportsFirst(t *testing.T) {
	for _, minTasks := range []int{1, 2} {
		for cut := range 3 {
			c := startRound(t, minTasks, 3, 3)
			all := c.Running()
			for range 2 {
				number := c.round().Number
				c.request(all[cut], 0, all[(cut+1)%3].ID)
				c.Expect("round after the first report", number, c.form().Number)
				c.Now += 3000
				for _, k := range all {
					c.request(k, 0, all[cut].ID)
				}
				c.form()
			}
			if r := c.round(); len(r.Members) != 2 || r.Rank(all[cut].ID) >= 0 {
				t.Errorf("minimum %d, task %d is cut off: got members %v, want the other two", minTasks, cut, tasksOf(r))
			}
		}
	}
}

func TestFormRounds_KeepsRetryingAtMinimumSize(t *testing.T) {
	c := startRound(t, 2, 2, 2)
	all := c.Running()
	for try := range 5 {
		number := c.round().Number
		c.request(all[0], 0, all[1].ID)
		c.request(all[1], 0, all[0].ID)
		if r := c.form(); r.Number == number || len(r.Members) != 2 {
			t.Fatalf("try %d: got round %d with members %v, want a new round with both", try, r.Number, tasksOf(r))
		}
	}
}

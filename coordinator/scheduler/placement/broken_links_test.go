package placement_test

import (
	"strings"
	"testing"

	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// newLinkedCluster returns a cluster at the newest feature level, with the workers a, b and c.
func newLinkedCluster(t *testing.T, cores int) *roundTest {
	t.Helper()
	c := &roundTest{newCluster(t), map[string]placement.PendingRequest{}, placement.Rounds{}}
	for _, id := range []string{"a", "b", "c"} {
		c.Node(id, cores)
	}
	return c
}

// breakLinks replaces the workers' reports. In "ab ac", the worker a cannot connect to b and c.
func (c *cluster) breakLinks(links string) {
	for _, stored := range c.Store.Read().Nodes(nil) {
		n := *stored
		n.UnreachablePeers = nil
		for link := range strings.FieldsSeq(links) {
			if link[:1] == n.ID {
				n.UnreachablePeers = append(n.UnreachablePeers, wire.UnreachablePeer{Node: link[1:], Session: "s"})
			}
		}
		c.Must(wire.CmdRegisterNode, wire.RegisterNode{Node: n})
	}
}

// settleTasks lets the recalled tasks leave until the leader recalls no more, and returns the node of each of a job's tasks.
func (c *cluster) settleTasks(job string) (nodes string) {
	c.T.Helper()
	c.Decide()
	for tries := 0; c.leave() > 0; tries++ {
		if tries > 10 {
			c.T.Fatal("the leader keeps recalling tasks, want a stable team")
		}
		c.Decide()
	}
	for _, k := range c.Running() {
		if k.Job == job {
			nodes += k.Node
		}
	}
	return nodes
}

func TestDecide_PlacesAnElasticStageOnWorkersThatReachEachOther(t *testing.T) {
	for name, test := range map[string]struct {
		links      string
		min, cores int
		want       string
	}{
		"the first worker is cut off":     {links: "ab ac ba ca", min: 1, cores: 1, want: "bc"},
		"one direction fails":             {links: "ca", min: 1, cores: 1, want: "ab"},
		"all links fail":                  {links: "ab ac bc", min: 1, cores: 1, want: "a"},
		"the minimum shares a worker":     {links: "ab ac bc", min: 2, cores: 2, want: "aa"},
		"the minimum needs a broken link": {links: "ab ac bc", min: 2, cores: 1, want: "ab"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newLinkedCluster(t, test.cores)
			c.breakLinks(test.links)
			c.Submit("j", 0, elastic(test.min, 3))
			c.Decide()
			c.Expect("recalled tasks", 0, c.leave())
			c.Expect("workers", test.want, c.settleTasks("j"))
			c.breakLinks("")
			c.Expect("tasks after the repair", 3, len(c.settleTasks("j")))
		})
	}
}

func TestDecide_RecallsTasksBehindABrokenLink(t *testing.T) {
	for name, test := range map[string]struct {
		links    string
		min, max int
		members  int // number of tasks in the round; they run on a, b and c in this order
		extracts bool
		want     string
	}{
		"the oldest member is cut off":   {links: "ab ac", min: 1, max: 3, members: 3, want: "bc"},
		"all links fail":                 {links: "ab ac bc", min: 1, max: 3, members: 3, want: "a"},
		"the only member has the state":  {links: "ab ac", min: 1, max: 3, members: 1, want: "a"},
		"the oldest task reads a source": {links: "ab ac", min: 1, max: 3, members: 3, extracts: true, want: "a"},
		"a spare worker has room":        {links: "ab ac", min: 2, max: 2, members: 2, want: "bc"},
		"the minimum needs broken links": {links: "ab ac bc", min: 2, max: 3, members: 3, want: "ab"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newLinkedCluster(t, 1)
			s := elastic(test.min, test.max)
			if test.extracts {
				s = dividedStage(stagekind.Extract)
				s.Name = "train" // the stage whose rounds roundTest forms
			}
			c.Submit("j", 0, s)
			c.Decide()
			if test.extracts {
				c.storePlan()
			}
			c.Expect("workers at first", "abc"[:test.max], c.settleTasks("j"))
			for _, k := range c.Running()[:test.members] {
				c.request(k, 0, "")
			}
			c.Expect("members", test.members, len(c.form().Members))
			c.breakLinks(test.links)
			c.Expect("workers", test.want, c.settleTasks("j"))
		})
	}
}

func TestDecide_DoesNotReserveAnUnreachableWorkerForGrowth(t *testing.T) {
	c := newLinkedCluster(t, 1)
	c.breakLinks("ca cb")
	c.Submit("high", 5, elastic(1, 3))
	c.Expect("workers of the first job", "ab", c.settleTasks("high"))
	c.Submit("low", 0, elastic(1, 3))
	c.Expect("workers of the second job", "c", c.settleTasks("low"))
}

func TestJudgeLinks_KeepsAMemberWhosePeerIsRecalled(t *testing.T) {
	c := startRound(t, 1, 2, 2)
	oldest := c.Running()[0]
	c.Must(wire.CmdRecallTasks, wire.RecallTasks{Tasks: []wire.TokenOf{{Task: oldest.ID, Token: oldest.Token}}, Reason: "cut off"})
	c.judge(map[string]wire.Links{"a": {"b": false}, "b": {"a": false}})
	c.Expect("members", []string{"1"}, tasksOf(c.form()))
}

package placement_test

import (
	"maps"
	"slices"
	"testing"

	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// newTeamCluster returns a cluster with three workers of one core each.
func newTeamCluster(t *testing.T) *cluster {
	c := leveled(t, 1000)
	for _, id := range []string{"a", "b", "c"} {
		c.node(id, 1)
	}
	return c
}

// dividedStage returns a stage with three tasks, as it is after the state has divided it.
func dividedStage(kind stagekind.Kind) wire.Stage {
	s := elastic(1, 3)
	s.Name = string(kind)
	s.Kind = kind
	s.MaxTasks = s.Tasks
	s.Retries = 1
	return s
}

// storePlan stores a plan for the stage of the first running task.
func (c *cluster) storePlan() {
	task := c.running()[0]
	c.must(wire.CmdPutPlan, wire.PutPlan{Task: task.ID, Token: task.Token, Plan: "plan"})
}

func TestDecide_GrowsExtractionOnlyAfterItsPlan(t *testing.T) {
	for name, test := range map[string]struct {
		kind      stagekind.Kind
		hasPlan   bool
		wantTasks int
	}{
		"extraction without a plan": {kind: stagekind.Extract, wantTasks: 1},
		"extraction with a plan":    {kind: stagekind.Extract, hasPlan: true, wantTasks: 3},
		"validation":                {kind: stagekind.Validate, wantTasks: 3},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTeamCluster(t)
			c.submit("j", 0, dividedStage(test.kind))
			c.decide()
			if test.hasPlan {
				c.storePlan()
				c.decide()
			}
			c.expect("running tasks", test.wantTasks, len(c.running()))
		})
	}
}

func TestDecide_GrowsExtractionOnlyOnWorkersWithoutItsFailures(t *testing.T) {
	for kind, want := range map[stagekind.Kind][]string{
		stagekind.Extract:  {"a", "c"},
		stagekind.Validate: {"a", "b", "c"},
	} {
		t.Run(string(kind), func(t *testing.T) {
			c := newTeamCluster(t)
			c.submit("j", 0, dividedStage(kind))
			c.decide()
			c.storePlan()
			c.decide()
			task := c.s.Read().TasksOf(nil, "b")[0]
			c.must(wire.CmdTaskResult, wire.TaskResult{Task: task.ID, Token: task.Token, Error: "corrupt", Cause: wire.CauseTask})
			_, c.now = placement.Decide(c.s.Read(), c.now)
			c.decide()
			c.expect("workers", want, slices.Sorted(maps.Keys(c.granted("j"))))
		})
	}
}

func TestDecide_DoesNotGrowExtractionThatReadsAllRows(t *testing.T) {
	c := newTeamCluster(t)
	c.submit("j", 0, dividedStage(stagekind.Extract))
	c.decide()
	task := c.running()[0]
	c.must(wire.CmdPutPlan, wire.PutPlan{Task: task.ID, Token: task.Token, Plan: "plan", ReadsAll: true})
	c.decide()
	c.expect("running tasks", 1, len(c.running()))
}

func TestDecide_NeverRecallsTheReaderOfASource(t *testing.T) {
	for name, disturb := range map[string]func(c *cluster){
		"preemption": func(c *cluster) { c.submit("urgent", 9, elastic(1, 3)) },
		"drain": func(c *cluster) {
			for _, task := range c.running() {
				c.must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: task.Node, Status: wire.NodeDraining})
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTeamCluster(t)
			c.submit("j", 0, dividedStage(stagekind.Extract))
			c.decide()
			c.storePlan()
			c.decide()
			disturb(c)
			c.decide()
			var recalled []int
			for _, task := range c.s.Read().Tasks(nil, "j", "extract") {
				if task.Recalled != "" {
					recalled = append(recalled, task.Index)
				}
			}
			c.expect("recalled tasks", []int{1, 2}, recalled)
		})
	}
}

func TestDecide_PlacesBaselineBeforeTrainingGrows(t *testing.T) {
	c := newTeamCluster(t)
	c.submit("j", 0, submitPipeline(t, featurelevel.DividedStages, "train: {workers: 3}\nfeatures: {skip: true}\n")...)
	for range []string{"extract", "validate", "shard"} {
		c.decide()
		c.finish()
	}
	tasksByStage := func() map[string]int {
		tasks := map[string]int{}
		for _, task := range c.running() {
			tasks[task.Stage]++
		}
		return tasks
	}
	c.decide()
	c.expect("at the start", map[string]int{"train": 2, "baseline": 1}, tasksByStage())

	task, _ := c.s.Read().Task(nil, "j/baseline/0")
	c.must(wire.CmdTaskResult, wire.TaskResult{Task: task.ID, Token: task.Token})
	c.decide()
	c.expect("after the baseline", map[string]int{"train": 3}, tasksByStage())
}

package placement_test

import (
	"maps"
	"slices"
	"testing"

	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// newTeamCluster returns a cluster with three workers of one core each.
func newTeamCluster(t *testing.T) *cluster {
	c := newCluster(t)
	for _, id := range []string{"a", "b", "c"} {
		c.Node(id, 1)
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
	task := c.Running()[0]
	c.Must(wire.CmdPutPlan, wire.PutPlan{Task: task.ID, Token: task.Token, Plan: "plan"})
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
			c.Submit("j", 0, dividedStage(test.kind))
			c.Decide()
			if test.hasPlan {
				c.storePlan()
				c.Decide()
			}
			c.Expect("running tasks", test.wantTasks, len(c.Running()))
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
			c.Submit("j", 0, dividedStage(kind))
			c.Decide()
			c.storePlan()
			c.Decide()
			task := c.Store.Read().TasksOf(nil, "b")[0]
			c.Must(wire.CmdTaskResult, wire.TaskResult{Task: task.ID, Token: task.Token, Error: "corrupt", Cause: wire.CauseTask})
			_, c.Now, _ = placement.Decide(c.Store.Read(), c.Now, placement.Queue{})
			c.Decide()
			c.Expect("workers", want, slices.Sorted(maps.Keys(c.granted("j"))))
		})
	}
}

func TestDecide_DoesNotGrowExtractionThatReadsAllRows(t *testing.T) {
	c := newTeamCluster(t)
	c.Submit("j", 0, dividedStage(stagekind.Extract))
	c.Decide()
	task := c.Running()[0]
	c.Must(wire.CmdPutPlan, wire.PutPlan{Task: task.ID, Token: task.Token, Plan: "plan", ReadsAll: true})
	c.Decide()
	c.Expect("running tasks", 1, len(c.Running()))
}

func TestDecide_NeverRecallsTheReaderOfASource(t *testing.T) {
	for name, disturb := range map[string]func(c *cluster){
		"preemption": func(c *cluster) { c.Submit("urgent", 9, elastic(1, 3)) },
		"drain": func(c *cluster) {
			for _, task := range c.Running() {
				c.Must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: task.Node, Status: wire.NodeDraining})
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTeamCluster(t)
			c.Submit("j", 0, dividedStage(stagekind.Extract))
			c.Decide()
			c.storePlan()
			c.Decide()
			disturb(c)
			c.Decide()
			var recalled []int
			for _, task := range c.Store.Read().Tasks(nil, "j", "extract") {
				if task.Recalled != "" {
					recalled = append(recalled, task.Index)
				}
			}
			c.Expect("recalled tasks", []int{1, 2}, recalled)
		})
	}
}

func TestDecide_PlacesBaselineBeforeTrainingGrows(t *testing.T) {
	c := newTeamCluster(t)
	c.Submit("j", 0, schedulertest.SubmitPipeline(t, "train: {workers: 3}\nfeatures: {skip: true}\n")...)
	for range []string{"extract", "validate", "shard"} {
		c.Decide()
		c.Finish()
	}
	tasksByStage := func() map[string]int {
		tasks := map[string]int{}
		for _, task := range c.Running() {
			tasks[task.Stage]++
		}
		return tasks
	}
	c.Decide()
	c.Expect("at the start", map[string]int{"train": 2, "baseline": 1}, tasksByStage())

	task, _ := c.Store.Read().Task(nil, "j/baseline/0")
	c.Must(wire.CmdTaskResult, wire.TaskResult{Task: task.ID, Token: task.Token})
	c.Decide()
	c.Expect("after the baseline", map[string]int{"train": 3}, tasksByStage())
}

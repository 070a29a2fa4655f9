package placement_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

const (
	twoWorkers   = "train: {workers: 2}\n"
	withRegister = "register: {model: m}\n"
	withFolds    = "cross_validate: {folds: 2}\n"
)

// submitPipeline returns the stages of a pipeline that has further keys.
func submitPipeline(t *testing.T, level int, keys string) []wire.Stage {
	t.Helper()
	return submitAsCLI(t, "name: p\nkind: pipeline\nsource: {kind: attempts}\nmodel: {kind: rekt}\n"+keys, level).Stages
}

// stageNamed returns the zero value if there is no such stage.
func stageNamed(stages []wire.Stage, name string) wire.Stage {
	for _, s := range stages {
		if s.Name == name {
			return s
		}
	}
	return wire.Stage{}
}

func TestSubmit_DividesStagesByLevelAndWorkers(t *testing.T) {
	all := func(tasks int) map[string]int {
		return map[string]int{"extract": tasks, "validate": tasks, "shard": tasks, "evaluate": tasks}
	}
	withoutShard := map[string]int{"extract": 3, "validate": 3, "evaluate": 3}
	const current = featurelevel.DividedStages
	for name, c := range map[string]struct {
		level, workers int
		keys           string
		want           map[string]int // MaxTasks by stage
	}{
		"one worker":                 {level: current, workers: 1, want: map[string]int{}},
		"two workers":                {level: current, workers: 2, want: all(2)},
		"registered model":           {level: current, workers: 3, keys: withRegister, want: all(3)},
		"folds":                      {level: current, workers: 3, keys: withFolds, want: all(3)},
		"other number of shards":     {level: current, workers: 3, keys: "data: {shards: 4}\n", want: withoutShard},
		"more workers than parts":    {level: current, workers: 32, want: all(16)},
		"previous release":           {level: current - 1, workers: 3, want: map[string]int{"evaluate": 3}},
		"previous release, many":     {level: current - 1, workers: 32, want: map[string]int{"evaluate": 8}},
		"before divided evaluations": {level: featurelevel.DividedEvaluation - 1, workers: 3, want: map[string]int{}},
	} {
		t.Run(name, func(t *testing.T) {
			got := map[string]int{}
			for _, s := range submitPipeline(t, c.level, fmt.Sprintf("train: {workers: %d}\n%s", c.workers, c.keys)) {
				if s.MaxTasks > 0 {
					got[s.Name] = s.MaxTasks
				}
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("MaxTasks (-want +got):\n%s", diff)
			}
		})
	}
}

func TestSubmit_DoesNotDivideShardsWithModelInputs(t *testing.T) {
	stages := expandFile(t, placement.Run{Level: featurelevel.DividedStages}, twoWorkers+"model: {kind: dkt, inputs: [difficulty]}\n")
	if got := stageNamed(stages, "shard").MaxTasks; got != 0 {
		t.Errorf("MaxTasks = %d, want 0", got)
	}
}

func TestSubmit_FitsBaselineBesideTraining(t *testing.T) {
	shards := map[string]string{"shards": "shard/shards"}
	withDataset := map[string]string{"shards": "shard/shards", "dataset": "validate/dataset"}
	for name, c := range map[string]struct {
		keys                string
		wantAfter           string
		wantInputs          map[string]string
		wantEvaluationAfter []string
	}{
		"unnamed model":    {wantAfter: "shard", wantInputs: shards},
		"registered model": {keys: withRegister, wantAfter: "shard", wantInputs: withDataset},
		"starter": {
			keys:      "register: {model: m, promote: true, starter: true}\n",
			wantAfter: jobfile.SizeCheckStage, wantInputs: withDataset,
		},
		"search": {
			keys:      "tune: {trials: 2, space: {train.lr: {low: 0.001, high: 0.01}}}\n",
			wantAfter: "tune", wantInputs: map[string]string{"shards": "shard/shards", "best": "tune/best"},
		},
		"folds": {
			keys:      withRegister + withFolds,
			wantAfter: "shard", wantInputs: withDataset, wantEvaluationAfter: []string{jobfile.CrossStage},
		},
	} {
		t.Run(name, func(t *testing.T) {
			stages := submitPipeline(t, featurelevel.DividedStages, twoWorkers+c.keys)
			baseline := stageNamed(stages, "baseline")
			if diff := cmp.Diff([]string{c.wantAfter}, baseline.After); diff != "" {
				t.Errorf("dependencies (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(c.wantInputs, baseline.Inputs); diff != "" {
				t.Errorf("inputs (-want +got):\n%s", diff)
			}
			if baseline.Version == 0 {
				t.Error("version = 0, want a stage whose result is cached")
			}
			wantAfter := append([]string{"baseline", "train"}, c.wantEvaluationAfter...)
			if diff := cmp.Diff(wantAfter, stageNamed(stages, "evaluate").After); diff != "" {
				t.Errorf("the evaluation's dependencies (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(map[string]string{"evaluate": "baseline/logistic"}, logisticInputs(stages)); diff != "" {
				t.Errorf("readers of the baseline (-want +got):\n%s", diff)
			}
			// Displays with room for one stage show the first stage that is running.
			position := func(name string) int {
				return slices.IndexFunc(stages, func(s wire.Stage) bool { return s.Name == name })
			}
			if position("baseline") < position("train") {
				t.Error("the baseline precedes the training, want it after the training")
			}
		})
	}
}

// logisticInputs returns the input "logistic" of each stage that has one.
func logisticInputs(stages []wire.Stage) map[string]string {
	inputs := map[string]string{}
	for _, s := range stages {
		if from, ok := s.Inputs["logistic"]; ok {
			inputs[s.Name] = from
		}
	}
	return inputs
}

func TestSubmit_LeavesBaselineToEvaluation(t *testing.T) {
	const ownStage = "stages: [{name: baseline, kind: exec, exec: {command: [ls]}}]\n"
	for name, c := range map[string]struct {
		level int
		keys  string
	}{
		"one worker":       {level: featurelevel.DividedStages},
		"previous release": {level: featurelevel.DividedStages - 1, keys: twoWorkers},
		"name is taken":    {level: featurelevel.DividedStages, keys: twoWorkers + ownStage},
	} {
		t.Run(name, func(t *testing.T) {
			stages := submitPipeline(t, c.level, c.keys)
			if stageNamed(stages, "baseline").Kind == stagekind.Baseline {
				t.Error("got a stage that fits the baseline, want none")
			}
			if got := logisticInputs(stages); len(got) > 0 {
				t.Errorf("readers of the baseline = %v, want none", got)
			}
			if diff := cmp.Diff([]string{"train"}, stageNamed(stages, "evaluate").After); diff != "" {
				t.Errorf("the evaluation's dependencies (-want +got):\n%s", diff)
			}
		})
	}
}

func TestSubmit_GivesRegisterTheFittedCurriculum(t *testing.T) {
	stages := submitPipeline(t, featurelevel.DividedStages, twoWorkers+withRegister)
	if got, want := stageNamed(stages, "register").Inputs["curriculum"], "baseline/curriculum"; got != want {
		t.Errorf("input curriculum = %q, want %q", got, want)
	}
}

func TestSubmit_SkipsBaselineWithTraining(t *testing.T) {
	stages := submitPipeline(t, featurelevel.DividedStages, twoWorkers+withRegister)
	if skipped := stageNamed(stages, "validate").TrainingSkip.Stages; !slices.Contains(skipped, "baseline") {
		t.Errorf("a run without training skips %v, want the baseline among them", skipped)
	}
}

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

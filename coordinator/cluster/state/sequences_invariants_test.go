package state_test

import (
	"slices"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// transition is the effect of one command on the state.
type transition struct {
	logEntry
	t             *testing.T
	before, after *state.View
	changedTables map[string]bool
}

// check fails if the command has broken an invariant.
func (c transition) check() {
	if !c.wasAccepted() {
		c.checkNothingChanged()
	}
	if c.env.Number == wire.CmdTaskResult && c.before.Level() >= featurelevel.RefusedResults {
		c.checkResultEndedTask()
	}
	if c.before.Level() >= featurelevel.ImmutableVersions {
		c.checkEvaluations()
	}
	if c.env.Number == wire.CmdTaskResult && c.before.Level() >= featurelevel.DividedStages {
		c.checkFailedStageHasNoTasks()
	}
	for _, j := range c.after.OpenJobs() {
		if !canProgress(c.after, j) {
			c.t.Fatalf("job %s is %s, but none of its stages can run", j.ID, j.Status)
		}
	}
}

// checkNothingChanged allows changes only to the index, the clock and the request table.
func (c transition) checkNothingChanged() {
	for table := range c.changedTables {
		if table != "meta" && table != "requests" {
			c.t.Fatalf("a refused or repeated command has changed table %s", table)
		}
	}
	if c.after.Level() != c.before.Level() {
		c.t.Fatal("a refused or repeated command has changed the feature level")
	}
}

// checkResultEndedTask fails if a task keeps running under the token of its result. Its worker would never report again.
func (c transition) checkResultEndedTask() {
	result := decodeJSON[wire.TaskResult](c.t, c.env.Body)
	task, ok := c.after.Task(nil, result.Task)
	if ok && task.Status == wire.Running && task.Token == result.Token {
		c.t.Fatalf("task %s is still running after its result: %s", task.ID, c.outcome.Error)
	}
}

// checkFailedStageHasNoTasks fails if a result has failed its stage, but another task of that stage still occupies a worker.
func (c transition) checkFailedStageHasNoTasks() {
	result := decodeJSON[wire.TaskResult](c.t, c.env.Body)
	task, ok := c.after.Task(nil, result.Task)
	if !ok || !c.wasAccepted() || task.Status != wire.Failed {
		return
	}
	old, _ := c.before.Stage(nil, task.Job, task.Stage)
	if old.Status.Final() { // the stage has failed earlier, possibly at a lower feature level
		return
	}
	for other := range c.after.RunningTasks(task.Job, task.Stage) {
		c.t.Fatalf("task %s is still running after task %s has failed their stage", other.ID, task.ID)
	}
}

// checkEvaluations fails if the command has given a version the evaluation of other weights.
func (c transition) checkEvaluations() {
	for _, version := range c.after.AllVersions() {
		if hasOwnEvaluation(c.after, version) {
			continue
		}
		old, existed := c.before.Version(nil, version.Model, version.Version)
		if !existed || hasOwnEvaluation(c.before, old) { // otherwise it happened at an earlier feature level
			c.t.Fatalf("evaluation %s does not describe the weights of %s@%d", version.Evaluation, version.Model, version.Version)
		}
	}
}

// hasOwnEvaluation reports whether a version's evaluation describes its weights. It is true if the version lacks either.
func hasOwnEvaluation(v *state.View, version *wire.ModelVersion) bool {
	if version.Evaluation == "" || !version.HasWeights() {
		return true
	}
	e, ok := v.Evaluation(nil, version.Evaluation)
	return ok && e.Candidate == version.Weights
}

// canProgress reports whether a job has a task that runs or can be assigned, or a fan that waits only for the leader.
func canProgress(v *state.View, j *wire.Job) bool {
	isUnfinished := func(task *wire.Task) bool { return !task.Status.Final() }
	for s := range v.Ready(j.ID) {
		if slices.ContainsFunc(v.Tasks(nil, j.ID, s.Name), isUnfinished) {
			return true
		}
	}
	blocks := func(name string) bool {
		s, _ := v.Stage(nil, j.ID, name)
		return s.Status != wire.Done
	}
	return slices.ContainsFunc(v.Fans(j.ID), func(s *wire.Stage) bool { return !slices.ContainsFunc(s.After, blocks) })
}

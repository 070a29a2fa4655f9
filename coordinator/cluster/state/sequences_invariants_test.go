package state_test

import (
	"slices"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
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

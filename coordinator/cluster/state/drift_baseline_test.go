package state_test

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestValidate_ReleasesItsBaselineAndStaysCached(t *testing.T) {
	l := newLog(t)
	l.node("a", "s-a", 1)
	run := func(job, content string) []string {
		stages := chain(content, "{}")
		stages[1].Inputs["accepted"] = "^out"
		l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: job, Name: "p"}, Stages: stages})
		ran, _ := l.run(job)
		return ran
	}
	run("first", "one")
	run("j", "two")
	if got := l.stage("validate").Resolved["accepted"]; got != "" {
		t.Errorf("the completed stage still refers to %q", got)
	}
	if ran := run("again", "two"); len(ran) > 0 {
		t.Errorf("%v ran, want cached results", ran)
	}
}

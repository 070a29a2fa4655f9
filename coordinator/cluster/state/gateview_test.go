package state_test

import (
	"strings"
	"testing"

	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestShortenGates_AppliesToRecordsOfThePreviousLevel(t *testing.T) {
	l := registryAt(t, featurelevel.GateSummaries-1)
	l.submit("run", append(l.lifeOf("w1"), batch("release", "register"))...)
	l.ends("run", "w1", func(e *wire.Evaluation) {
		e.Of.Accuracy = 0.6
		e.Baselines = map[string]wire.Measures{"logistic": {Accuracy: 0.5}}
	})
	stored := l.apply(wire.CmdPromote, to(1, wire.Production)).Error
	if !strings.HasSuffix(stored, "consider a lower threshold") {
		t.Errorf("stored refusal = %q, want the previous release's text", stored)
	}
	l.report("run", "release", wire.TaskResult{Error: stored, Cause: wire.CauseGate})
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.GateSummaries})

	v := l.s.Read()
	j, _ := v.Job(nil, "run")
	view := jobview.Of(v, nil, j, jobview.AllStages)
	const want = "does not pass its gates: accuracy 0.6000 is below 0.7"
	for name, got := range map[string]string{
		"refusal": l.apply(wire.CmdPromote, to(1, wire.Production)).Error,
		"job":     view.Reason,
		"stage":   view.Stages[len(view.Stages)-1].Reason,
	} {
		if !strings.HasSuffix(got, want) {
			t.Errorf("%s: got %q, want the suffix %q", name, got, want)
		}
	}
}

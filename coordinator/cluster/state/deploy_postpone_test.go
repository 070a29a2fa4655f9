package state_test

import (
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestPipelineRelease_GivesWayToRollouts(t *testing.T) {
	stageOther := func(l *log) {
		l.version("train3", "w3", asIs)
		l.start(3)
		l.serve(3)
	}
	split3 := func(l *log) { l.move(split(1, 70, 3)...) }
	finish := func(l *log) { l.move(all(3)...) }
	abort := func(l *log) { l.must(wire.CmdStopDeployment, wire.StopDeployment{Model: rasch, Version: 3}) }
	stageOwn := func(l *log) { l.start(2) }
	startOwn := func(l *log) { l.must(wire.CmdStartDeployment, startFromJob("run")) }
	failGate := func(l *log) { l.version("again", "w2", func(e *wire.Evaluation) { e.Of.AUC = 0.6 }) }
	type steps []func(*log)
	for name, c := range map[string]struct {
		steps steps
		want  wire.Code
	}{
		"staging test":                  {steps{stageOther}, wire.CodePostponed},
		"canary":                        {steps{stageOther, split3}, wire.CodePostponed},
		"finished after the evaluation": {steps{stageOther, finish}, wire.CodePostponed},
		"failed rollout":                {steps{stageOther, abort}, wire.OK},
		"own staging test":              {steps{stageOwn}, wire.CodePostponed},
		"repeated request":              {steps{startOwn}, wire.OK},
		"failed gate":                   {steps{stageOther, failGate}, wire.CodeGate},
	} {
		t.Run(name, func(t *testing.T) {
			l := servingAt(t, wire.FeatureLevel)
			for _, step := range c.steps {
				step(l)
			}
			if got := l.apply(wire.CmdStartDeployment, startFromJob("run")); got.Code != c.want {
				t.Errorf("deployment: got %+v, want the code %q", got, c.want)
			}
			promotion := to(2, wire.Production)
			promotion.Unattended = true
			if got := l.apply(wire.CmdPromote, promotion); got.Code != c.want {
				t.Errorf("promotion: got %+v, want the code %q", got, c.want)
			}
		})
	}
}

func TestPipelineRelease_IsPostponedOnlyForJobsAfterTheUpgrade(t *testing.T) {
	l := servingAt(t, featurelevel.PostponedRuns-1)
	l.version("train3", "w3", asIs)
	l.start(3)
	l.declined(wire.CmdStartDeployment, startFromJob("run"), wire.CodeConflict, "on its way")
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.PostponedRuns})
	l.declined(wire.CmdStartDeployment, startFromJob("run"), wire.CodePostponed, "rasch@3 is being rolled out")
	l.declined(wire.CmdStartDeployment, startFromJob(""), wire.CodeConflict, "on its way")
}

func TestAttention_NamesTheRolloutThatHoldsAVersionBack(t *testing.T) {
	l := servingAt(t, wire.FeatureLevel)
	l.start(2)
	l.version("train3", "w3", asIs)
	l.wants("not_promoted train3: version 2 is being rolled out")
}

func TestNeedsReevaluation_FollowsTheProductionVersion(t *testing.T) {
	for level, want := range map[int]bool{featurelevel.PostponedRuns - 1: false, featurelevel.PostponedRuns: true} {
		l := servingAt(t, level)
		candidate, _ := l.s.Read().Version(nil, rasch, 2)
		if l.s.Read().NeedsReevaluation(candidate) {
			t.Errorf("level %d: got true before production has changed, want false", level)
		}
		l.version("train3", "w3", asIs)
		l.must(wire.CmdPromote, to(3, wire.Production))
		if got := l.s.Read().NeedsReevaluation(candidate); got != want {
			t.Errorf("level %d: got %t, want %t", level, got, want)
		}
	}
}

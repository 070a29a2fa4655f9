package state_test

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestStopJob_CancelsItsRolloutUntilTrafficMoves(t *testing.T) {
	begin := func(l *log) { l.must(wire.CmdStartDeployment, deploymentBy("run", 2)) }
	beginManually := func(l *log) { l.start(2) }
	canary := func(l *log) {
		l.serve(2)
		l.route(split(1, 90, 2))
	}
	finish := func(l *log) { l.route(all(2)) }
	join := func(l *log) { l.trainRun(regularRun("twin"), "w-run") }
	const continues = `continues; to roll it back, run "cohort deploy rollback rasch"`
	const level = featurelevel.CancelledRollouts
	type steps []func(*log)
	for name, c := range map[string]struct {
		level    int
		steps    steps
		wantNext int
		wantNote string
	}{
		"no traffic":           {level, steps{begin}, 0, "the rollout of rasch@2 was cancelled"},
		"canary":               {level, steps{begin, canary}, 2, continues},
		"all traffic":          {level, steps{begin, canary, finish}, 0, "rasch@2 already has all traffic; to roll it back"},
		"begun by a user":      {level, steps{beginManually}, 2, continues},
		"taken over by a user": {level, steps{begin, beginManually}, 2, continues},
		"another job waits":    {level, steps{begin, join}, 2, continues},
		"before the upgrade":   {level - 1, steps{begin}, 2, continues},
	} {
		t.Run(name, func(t *testing.T) {
			l := servedInTurn(t, c.level, 1)
			l.trainRun(regularRun("run"), "w-run")
			for _, step := range c.steps {
				step(l)
			}
			before := l.s.Read()
			l.must(wire.CmdStopJob, wire.StopJob{Job: "run"})
			if got := l.deployment().Next; got != c.wantNext {
				t.Errorf("incoming version = %d, want %d", got, c.wantNext)
			}
			if got := l.s.Read().DescribeStoppedRollout(before, "run"); !strings.Contains(got, c.wantNote) {
				t.Errorf("note = %q, want it to contain %q", got, c.wantNote)
			}
		})
	}
}

func TestStopJob_LetsOnlyARetryDeployTheVersion(t *testing.T) {
	l := registryAt(t, wire.FeatureLevel)
	request := deploymentBy("run", l.trainRun(regularRun("run"), "w-run"))
	l.must(wire.CmdStartDeployment, request)
	l.must(wire.CmdStopJob, wire.StopJob{Job: "run"})
	request.Job.ID = "serve1-again"
	l.declined(wire.CmdStartDeployment, request, wire.CodeConflict, "job run is stopped")
	l.must(wire.CmdRetryJob, wire.RetryJob{Job: "run"})
	l.must(wire.CmdStartDeployment, request)
	if got := l.deployment().Next; got != 1 {
		t.Errorf("incoming version = %d, want 1", got)
	}
}

func TestPreferActive_AppliesOnlyToNames(t *testing.T) {
	l := registryAt(t, wire.FeatureLevel)
	l.submitRun(regularRun("active"), "w1")
	l.submitRun(regularRun("ended"), "w2")
	l.must(wire.CmdStopJob, wire.StopJob{Job: "ended"})
	v := l.s.Read()
	for ref, want := range map[string]string{"weekly": "active", "ended": "ended", "end": "ended"} {
		found, _ := v.FindJob(nil, ref)
		if got := v.PreferActive(found, ref).ID; got != want {
			t.Errorf("%s: got job %s, want %s", ref, got, want)
		}
	}
}

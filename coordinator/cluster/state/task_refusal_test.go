package state_test

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// registryAt returns the result of registry at a feature level.
func registryAt(t *testing.T, level int) *log {
	t.Helper()
	l := registry(t)
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: level})
	return l
}

// report assigns the first task of a stage, and reports its result.
func (l *log) report(job, stage string, r wire.TaskResult) wire.Outcome {
	l.t.Helper()
	r.Task = job + "/" + stage + "/0"
	r.Token = l.place(false, on(r.Task, "a"))
	return l.apply(wire.CmdTaskResult, r)
}

func TestTaskResult_FailsTheJobIfTheResultIsInvalid(t *testing.T) {
	for level, want := range map[int]wire.Status{featurelevel.RefusedResults - 1: wire.Running, featurelevel.RefusedResults: wire.Failed} {
		l := registryAt(t, level)
		l.submit("j", l.lifeOf("w1")...)
		l.report("j", "evaluate", wire.TaskResult{Evaluation: l.found("j", "other weights")})
		j := l.job("j")
		if j.Status != want || strings.Contains(j.Reason, "other weights") != (want == wire.Failed) {
			t.Errorf("level %d: the job is %s (%s), want %s", level, j.Status, j.Reason, want)
		}
	}
}

func TestTaskResult_RepeatsTheEvaluationAfterARollback(t *testing.T) {
	for _, failure := range []string{"", "the baseline cannot be loaded"} {
		l := registryAt(t, featurelevel.RefusedResults)
		l.must(wire.CmdPromote, to(l.version("j1", "w1", asIs), wire.Production))
		l.must(wire.CmdPromote, to(l.version("j2", "w2", asIs), wire.Production))
		l.submit("j3", l.lifeOf("w3")...)
		l.must(wire.CmdPromote, back(0))
		l.report("j3", "evaluate", wire.TaskResult{Evaluation: l.found("j3", "w3"), Error: failure, Cause: wire.CauseFatal})

		l.ends("j3", "w3", asIs)
		if e, _ := l.s.Read().Evaluation(nil, "j3/evaluate"); e.Baseline != 1 {
			t.Errorf("after the error %q: got the baseline %d, want 1", failure, e.Baseline)
		}
	}
}

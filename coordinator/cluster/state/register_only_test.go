package state_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func (l *log) submitRegisterOnly(id string, stages ...wire.Stage) {
	l.t.Helper()
	l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: id, Name: id, RegisterOnly: true}, Stages: stages})
}

func TestRegisterOnly_RefusesTheReleaseAndNamesTheCommand(t *testing.T) {
	const retry = `"cohort job retry trial --from evaluate", and then `
	for name, c := range map[string]struct {
		prepare func(*log)
		code    wire.Code
		text    string
	}{
		"serving":     {func(*log) {}, wire.CodePostponed, `run "cohort deploy start rasch@2"`},
		"stopped":     {func(l *log) { l.stopByUser(0) }, wire.CodePostponed, `run "cohort model promote rasch@2"`},
		"own rollout": {func(l *log) { l.start(2) }, wire.CodePostponed, `"cohort deploy promote rasch"`},
		"released":    {func(l *log) { l.must(wire.CmdPromote, to(2, wire.Production)) }, wire.CodePostponed, "already in production"},
		"failed gate": {func(l *log) { l.version("again", "w2", func(e *wire.Evaluation) { e.Of.AUC = 0.6 }) }, wire.CodeGate, "gates"},
		"other rollout": {
			func(l *log) { l.start(l.version("train3", "w3", asIs)) },
			wire.CodePostponed, "wait for the rollout of rasch@3, run " + retry,
		},
		"outdated evaluation": {
			func(l *log) { l.must(wire.CmdPromote, to(l.version("train3", "w3", asIs), wire.Production)) },
			wire.CodePostponed, retry + `"cohort deploy start rasch@2"`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := servingAt(t, wire.FeatureLevel)
			c.prepare(l)
			l.submitRegisterOnly("trial", batch("only"))
			l.declined(wire.CmdStartDeployment, startFromJob("trial"), c.code, c.text)
			promotion := to(2, wire.Production)
			promotion.Unattended = true
			promotion.FromJob = "trial"
			l.declined(wire.CmdPromote, promotion, c.code, c.text)
		})
	}
}

func TestRegisterOnly_NamesTheCommandWithoutAPromoteStage(t *testing.T) {
	l := servingAt(t, wire.FeatureLevel)
	l.submitRegisterOnly("trial", l.lifeOf("w3")...)
	l.ends("trial", "w3", asIs)
	v := l.s.Read()
	j, _ := v.Job(nil, "trial")
	const want = `"cohort deploy start rasch@3"`
	if got := jobview.Of(v, nil, j, 0).ResultNote; !strings.Contains(got, want) {
		t.Errorf("note = %q, want it to name %s", got, want)
	}
}

func TestRegisterOnly_KeepsTheCanaryThatTheJobAsksFor(t *testing.T) {
	l := servingAt(t, wire.FeatureLevel)
	release := batch("deploy")
	release.Kind = stagekind.Promote
	release.Settings = settingsOf(t, wire.PromoteSettings{Deploy: &jobfile.DeploySpec{Strategy: "canary"}})
	l.submitRegisterOnly("trial", release)
	l.declined(wire.CmdStartDeployment, startFromJob("trial"), wire.CodePostponed, `"cohort deploy start rasch@2 --strategy canary"`)
}

func TestRegisterOnly_UpdatesItsAdviceWhenProductionChanges(t *testing.T) {
	l := servingAt(t, wire.FeatureLevel)
	l.submitRegisterOnly("trial", append(l.lifeOf("w3"), batch("deploy", "register"))...)
	l.ends("trial", "w3", asIs)
	l.report("trial", "deploy", wire.TaskResult{Result: []byte(`{"promoted": false, "postponed": true, "why": "outdated advice"}`)})
	l.must(wire.CmdPromote, to(3, wire.Production))
	v := l.s.Read()
	j, _ := v.Job(nil, "trial")
	const want = "rasch@3 is already in production"
	if got := jobview.Of(v, nil, j, 0).ResultNote; !strings.Contains(got, want) {
		t.Errorf("note = %q, want %q", got, want)
	}
}

func TestRegisterOnly_AdvisesARetryIfAReleaseHasAnOldBaseline(t *testing.T) {
	const (
		generic = "in production is version 2: evaluate it again"
		retry   = `run "cohort job retry trial --from evaluate", `
		warning = "; the schedule's next run may replace the version"

		unprotected = featurelevel.ProtectedRollouts - 1 // lets a user promote during a rollout
	)
	for name, c := range map[string]struct {
		level                    int
		isExperiment, hasRollout bool
		text                     string
	}{
		"experiment":     {level: wire.FeatureLevel, isExperiment: true, text: retry + `and then "cohort deploy start rasch@3"` + warning},
		"own rollout":    {level: unprotected, isExperiment: true, hasRollout: true, text: retry + "which names the command"},
		"other job":      {level: wire.FeatureLevel, text: generic},
		"previous level": {level: featurelevel.ReleaseAdvice - 1, isExperiment: true, text: generic},
	} {
		t.Run(name, func(t *testing.T) {
			l := servingAt(t, c.level)
			job := wire.Job{ID: "trial", Name: "trial", RegisterOnly: c.isExperiment}
			l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: job, Stages: l.lifeOf("w3")})
			l.ends("trial", "w3", asIs)
			if c.hasRollout {
				l.start(3)
			}
			l.must(wire.CmdPromote, to(2, wire.Production))
			l.declined(wire.CmdPromote, to(3, wire.Production), wire.CodeConflict, c.text)
			if !c.hasRollout {
				start := startOf(3)
				start.Auto = true
				l.declined(wire.CmdStartDeployment, start, wire.CodeConflict, c.text)
			}
		})
	}
}

func TestRegisterOnly_FeedsTheModelOnlyAfterAUsersRelease(t *testing.T) {
	l := renamedLog(t, wire.FeatureLevel)
	before, _ := l.s.Read().Feed(nil, rasch)
	run := fedRun{id: "old-2"} // a regular run of the feeding pipeline, which has no schedule
	c := l.fedSubmission(run)
	c.Job.Schedule = ""
	c.Job.Role = wire.RegularRun
	c.Job.RegisterOnly = true
	l.must(wire.CmdSubmitJob, c)
	l.completeFedStage(run, "extract")
	l.completeFedStage(run, "validate")
	evaluated := wire.TaskResult{Task: run.id + "/evaluate/0", Evaluation: l.found(run.id, run.id)}
	registered := wire.TaskResult{Task: run.id + "/register/0", Version: signed(run.id)}
	registered.Outputs = map[string]string{"manifest": registered.Version.Manifest}
	for _, result := range []wire.TaskResult{evaluated, registered} {
		result.Token = l.place(false, on(result.Task, "a"))
		l.must(wire.CmdTaskResult, result)
	}
	after, _ := l.s.Read().Feed(nil, rasch)
	if diff := cmp.Diff(before, after); diff != "" {
		t.Errorf("feed (-before +after):\n%s", diff)
	}

	l.must(wire.CmdPromote, to(2, wire.Production))
	released, _ := l.s.Read().Feed(nil, rasch)
	if got := released.Datasets[0].Job; got != run.id {
		t.Errorf("after the release, the dataset is from %s, want %s", got, run.id)
	}
}

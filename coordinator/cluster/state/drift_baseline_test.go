package state_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/settings"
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

func TestValidate_KeepsTheBaselineThroughAOneOffRunWithoutTheCheck(t *testing.T) {
	type run struct {
		role        wire.RunRole
		checksDrift bool
	}
	checked := run{role: wire.RegularRun, checksDrift: true}
	look := run{role: wire.Experiment}
	for name, c := range map[string]struct {
		first, second run
		level         int
		wantKept      bool
	}{
		"one-off run without the check": {checked, look, featurelevel.KeptBaselines, true},
		"one-off run with the check":    {checked, run{role: wire.Experiment, checksDrift: true}, featurelevel.KeptBaselines, false},
		"regular run without the check": {checked, run{role: wire.RegularRun}, featurelevel.KeptBaselines, false},
		"pipeline without the check":    {look, look, featurelevel.KeptBaselines, false},
		"before the upgrade":            {checked, look, featurelevel.KeptBaselines - 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLogAt(t, c.level)
			l.node("a", "s-a", 1)
			submit := func(job string, r run) {
				validate := wire.Stage{Name: "validate", Kind: stagekind.Validate, Run: jobfile.Batch, Tasks: 1, Line: "validate/p"}
				validate.Inputs = map[string]string{"reference": "^profile"}
				validate.Settings = settingsOf(t, wire.ValidateSettings{Name: job, Spec: settings.Validate{Drift: r.checksDrift}})
				l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: job, Name: "p", Role: r.role}, Stages: []wire.Stage{validate}})
			}
			submit("first", c.first)
			l.report("first", "validate", wire.TaskResult{Outputs: map[string]string{"profile": hashOf("first")}})
			submit("second", c.second)
			l.report("second", "validate", wire.TaskResult{Outputs: map[string]string{"profile": hashOf("second")}})
			submit("j", checked)

			if got := l.stage("validate").Resolved["reference"] == hashOf("first"); got != c.wantKept {
				t.Errorf("the first baseline was kept: %t, want %t", got, c.wantKept)
			}
		})
	}
}

func TestValidate_ComparesTheSizeOfTheSameFullExportOnly(t *testing.T) {
	lake := func(url, mode string) settings.Source {
		return settings.Source{Kind: "lake", Lake: settings.Lake{URL: url, Mode: mode}}
	}
	table := func(url, name string) settings.Source {
		return settings.Source{Kind: "postgres", Postgres: settings.Postgres{URL: url, Table: name, Mode: settings.PostgresFull}}
	}
	export := lake("/export", settings.LakeFull)
	for name, c := range map[string]struct {
		first, second settings.Source
		want          bool
	}{
		"same export":         {export, export, true},
		"sample":              {export, lake("/sample", settings.LakeFull), false},
		"switch to full mode": {lake("/export", ""), export, false},
		"incremental":         {lake("/export", ""), lake("/export", ""), false},
		"new credentials":     {table("env:OLD", "answers"), table("env:NEW", "answers"), true},
		"other table":         {table("env:OLD", "answers"), table("env:OLD", "sample"), false},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLogAt(t, wire.FeatureLevel)
			l.node("a", "s-a", 1)
			extract := func(job string, source settings.Source) {
				stages := []wire.Stage{batch("extract"), batch("validate", "extract")}
				stages[0].Settings = settingsOf(t, wire.ExtractSettings{Source: source})
				stages[1].Kind = stagekind.Validate
				stages[1].Line = "validate/p"
				l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: job, Name: "p"}, Stages: stages})
				l.report(job, "extract", wire.TaskResult{})
			}
			extract("first", c.first)
			l.report("first", "validate", wire.TaskResult{Outputs: map[string]string{"profile": hashOf("first")}})
			extract("second", c.second)
			l.place(false, on("second/validate/0", "a"))
			if got := l.s.Read().Assignments(nil, "a", "s-a")[0].RepeatsExport; got != c.want {
				t.Errorf("RepeatsExport = %t, want %t", got, c.want)
			}
		})
	}
}

// submitValidation submits a job whose validate stage compares with the last accepted dataset. version is the stage's version.
func (l *log) submitValidation(job string, version int, set wire.ValidateSettings) {
	l.t.Helper()
	validate := wire.Stage{Name: "validate", Kind: stagekind.Validate, Run: jobfile.Batch, Tasks: 1, Line: "validate/p", Version: version}
	validate.Inputs = map[string]string{"accepted": "^dataset"}
	validate.Settings = settingsOf(l.t, set)
	validate.Fresh = job == "fresh"
	l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: job, Name: "p"}, Stages: []wire.Stage{validate}})
}

func datasetResult(name string) wire.TaskResult {
	return wire.TaskResult{Outputs: map[string]string{"dataset": hashOf(name)}}
}

func TestValidate_GetsTheExclusionsOfTheDatasetThatItComparesWith(t *testing.T) {
	current := stagekind.VersionAt(stagekind.Validate, featurelevel.RestoredAnswers)
	for name, c := range map[string]struct {
		version          int
		hasRestored      bool // an earlier run has already restored the answers
		job              string
		settings         wire.ValidateSettings
		wantExcludedTime int64
	}{
		"first run after the undo":    {version: current, job: "j", wantExcludedTime: 7},
		"that run is repeated":        {version: current, hasRestored: true, job: "fresh", wantExcludedTime: 7},
		"a later run with other data": {version: current, hasRestored: true, job: "j", settings: wire.ValidateSettings{To: 9}},
		"a job from before level 31":  {version: current - 1, job: "j"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLogAt(t, featurelevel.RestoredAnswers)
			l.node("a", "s-a", 1)
			l.submitValidation("excluding", current-1, wire.ValidateSettings{Exclude: map[string]int64{"q17": 7}})
			l.report("excluding", "validate", datasetResult("without q17"))
			if c.hasRestored {
				l.submitValidation("restoring", current, wire.ValidateSettings{})
				l.report("restoring", "validate", datasetResult("all"))
			}
			l.submitValidation(c.job, c.version, c.settings)
			l.place(false, on(c.job+"/validate/0", "a"))
			if got := l.s.Read().Assignments(nil, "a", "s-a")[0].BaselineExclusions["q17"]; got != c.wantExcludedTime {
				t.Errorf("the baseline excludes q17 until %d, want %d", got, c.wantExcludedTime)
			}
		})
	}
}

func TestAcceptDrift_MovesTheBaselineToDataThatWasValidatedBefore(t *testing.T) {
	for level, want := range map[int]string{featurelevel.RestoredAnswers - 1: "second", featurelevel.RestoredAnswers: "first"} {
		l := newLogAt(t, level)
		l.node("a", "s-a", 1)
		for _, name := range []string{"first", "second"} {
			l.submitValidation(name, 1, wire.ValidateSettings{Name: name})
			l.report(name, "validate", datasetResult(name))
		}
		l.submitValidation("back", 1, wire.ValidateSettings{Name: "first"})
		l.report("back", "validate", wire.TaskResult{Error: "drift", Cause: wire.CauseGate})
		l.must(wire.CmdAcceptDrift, wire.AcceptDrift{Job: "back", CheckIndex: l.job("back").ModifyIndex})
		if l.job("back").Status != wire.Done {
			l.report("back", "validate", datasetResult("first"))
		}

		l.submitValidation("j", 1, wire.ValidateSettings{Name: "next"})
		if got := l.stage("validate").Resolved["accepted"]; got != hashOf(want) {
			t.Errorf("level %d: the baseline is %s, want the %s dataset", level, got, want)
		}
	}
}

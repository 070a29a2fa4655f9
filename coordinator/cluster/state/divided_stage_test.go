package state_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

const (
	largeDataset = wire.MinDividedEvents
	smallDataset = wire.MinDividedEvents - 1
	dividedTasks = 3
)

// dividingLog returns a log with the worker "a", on which job "first" has extracted a dataset with the given number of events.
func dividingLog(t *testing.T, level int, events int64) *log {
	t.Helper()
	l := newLogAt(t, level)
	l.node("a", "s-a", dividedTasks)
	l.submit("first", sourced())
	l.extract("first", events)
	return l
}

// extract completes a job's extraction with a new dataset.
func (l *log) extract(job string, events int64) {
	l.t.Helper()
	task := state.TaskID(job, "extract", 0)
	token := l.place(false, on(task, "a"))
	dataset := &wire.Dataset{ID: hashOf("dataset of " + job), Events: events}
	outputs := map[string]string{"dataset": dataset.ID, "extraction": hashOf("extraction of " + job)}
	l.must(wire.CmdTaskResult, wire.TaskResult{Task: task, Token: token, Dataset: dataset, Outputs: outputs})
}

func divisibleExtraction() wire.Stage {
	s := sourced()
	s.MaxTasks = dividedTasks
	return s
}

func divisibleValidation() wire.Stage {
	return wire.Stage{
		Name: "validate", Kind: stagekind.Validate, Run: jobfile.Batch, Tasks: 1, MaxTasks: dividedTasks, Retries: 1,
		After: []string{"extract"}, Inputs: map[string]string{"extraction": "extract/extraction"},
	}
}

// expectDivided checks whether a stage of job "j" is elastic, and has all its tasks.
func (l *log) expectDivided(stage string, wantDivided bool) {
	l.t.Helper()
	type shape struct {
		Run                     jobfile.RunKind
		Min, Tasks, StoredTasks int
	}
	want := shape{Run: jobfile.Batch, Tasks: 1, StoredTasks: 1}
	if wantDivided {
		want = shape{Run: jobfile.Elastic, Min: 1, Tasks: dividedTasks, StoredTasks: dividedTasks}
	}
	v := l.s.Read()
	s, _ := v.Stage(nil, "j", stage)
	got := shape{Run: s.Run, Min: s.Min, Tasks: s.Tasks, StoredTasks: len(v.Tasks(nil, "j", stage))}
	if diff := cmp.Diff(want, got); diff != "" {
		l.t.Errorf("stage %s (-want +got):\n%s", stage, diff)
	}
}

// startMembers assigns the first tasks of a stage of job "j", and returns their token.
func (l *log) startMembers(stage string, count int) uint64 {
	l.t.Helper()
	var placements []wire.Placement
	for index := range count {
		placements = append(placements, on(state.TaskID("j", stage, index), "a"))
	}
	return l.place(false, placements...)
}

// taskStatuses returns the statuses of a stage's tasks in job "j".
func (l *log) taskStatuses(stage string) (statuses []wire.Status) {
	for _, task := range l.s.Read().Tasks(nil, "j", stage) {
		statuses = append(statuses, task.Status)
	}
	return statuses
}

func TestDividedStage_ExtractionDependsOnTheDatasetThatItContinues(t *testing.T) {
	for name, c := range map[string]struct {
		stored int64
		change func(*wire.Stage)
		want   bool
	}{
		"large dataset":    {stored: largeDataset, want: true},
		"small dataset":    {stored: smallDataset},
		"first extraction": {stored: largeDataset, change: func(s *wire.Stage) { s.Line = "extract/another" }},
		"from scratch":     {stored: largeDataset, change: func(s *wire.Stage) { s.Inputs = nil }},
		"one worker":       {stored: largeDataset, change: func(s *wire.Stage) { s.MaxTasks = 0 }},
	} {
		t.Run(name, func(t *testing.T) {
			l := dividingLog(t, featurelevel.DividedStages, c.stored)
			s := divisibleExtraction()
			if c.change != nil {
				c.change(&s)
			}
			l.submit("j", s)
			l.expectDivided("extract", c.want)
		})
	}
}

func TestDividedStage_ValidationDependsOnItsOwnDataset(t *testing.T) {
	for name, c := range map[string]struct {
		previous, extracted int64
		want                bool
	}{
		"has become large": {previous: smallDataset, extracted: largeDataset, want: true},
		"has become small": {previous: largeDataset, extracted: smallDataset},
	} {
		t.Run(name, func(t *testing.T) {
			l := dividingLog(t, featurelevel.DividedStages, c.previous)
			l.submit("j", divisibleExtraction(), divisibleValidation())
			l.expectDivided("validate", false)
			l.extract("j", c.extracted)
			l.expectDivided("validate", c.want)
		})
	}
}

func TestFailStage_StopsOtherTasksFromItsFeatureLevel(t *testing.T) {
	for name, c := range map[string]struct {
		level int
		want  []wire.Status
	}{
		"current release":  {level: featurelevel.DividedStages, want: []wire.Status{wire.Failed, wire.Stopped, wire.Stopped}},
		"previous release": {level: featurelevel.DividedStages - 1, want: []wire.Status{wire.Failed, wire.Running, wire.Pending}},
	} {
		t.Run(name, func(t *testing.T) {
			l := dividingLog(t, c.level, largeDataset)
			l.submit("j", sourced(), divisibleValidation())
			l.extract("j", largeDataset)
			token := l.startMembers("validate", 2)
			l.must(wire.CmdTaskResult, wire.TaskResult{Task: "j/validate/0", Token: token, Error: "duplicates", Cause: wire.CauseGate})

			if diff := cmp.Diff(c.want, l.taskStatuses("validate")); diff != "" {
				t.Errorf("tasks (-want +got):\n%s", diff)
			}
			if got, want := l.job("j").Reason, "stage validate failed: duplicates"; got != want {
				t.Errorf("the job's reason = %q, want %q", got, want)
			}
		})
	}
}

func TestDividedStage_ExtractionSharesFailuresAndPauses(t *testing.T) {
	l := dividingLog(t, featurelevel.DividedStages, largeDataset)
	l.submit("j", divisibleExtraction())
	token := l.startMembers("extract", 2)
	l.must(wire.CmdTaskResult, wire.TaskResult{Task: "j/extract/1", Token: token, Error: "no source", Cause: wire.CauseTask})

	type retry struct {
		Status   wire.Status
		Failures int
		Pause    int64
	}
	for _, task := range l.s.Read().Tasks(nil, "j", "extract") {
		got := retry{Status: task.Status, Failures: task.Failures, Pause: task.Pause}
		want := retry{Status: wire.Pending, Failures: 1, Pause: l.now + 1000}
		if got != want {
			t.Errorf("task %s = %+v, want %+v", task.ID, got, want)
		}
	}
	s, _ := l.s.Read().Stage(nil, "j", "extract")
	if want := "failed 1 of 2 times, tried again after a pause: no source"; s.Reason != want {
		t.Errorf("the stage's reason = %q, want %q", s.Reason, want)
	}

	token = l.startMembers("extract", 1)
	l.must(wire.CmdTaskResult, wire.TaskResult{Task: "j/extract/0", Token: token, Error: "no source", Cause: wire.CauseTask})
	if got := l.job("j").Status; got != wire.Failed {
		t.Errorf("after a failure of another task, the job is %s, want %s", got, wire.Failed)
	}
}

func TestDividedStage_OtherMembersContinue(t *testing.T) {
	for name, c := range map[string]struct {
		stage string
		cause wire.Cause
	}{
		"error in a validation":   {stage: "validate", cause: wire.CauseTask},
		"drain during extraction": {stage: "extract", cause: wire.CauseDrain},
	} {
		t.Run(name, func(t *testing.T) {
			l := dividingLog(t, featurelevel.DividedStages, largeDataset)
			l.submit("j", divisibleExtraction(), divisibleValidation())
			if c.stage == "validate" {
				l.extract("j", largeDataset)
			}
			token := l.startMembers(c.stage, dividedTasks)
			l.must(wire.CmdTaskResult, wire.TaskResult{Task: state.TaskID("j", c.stage, 1), Token: token, Error: "ended", Cause: c.cause})

			want := []wire.Status{wire.Running, wire.Pending, wire.Running}
			if diff := cmp.Diff(want, l.taskStatuses(c.stage)); diff != "" {
				t.Errorf("tasks (-want +got):\n%s", diff)
			}
		})
	}
}

func TestCachedTest_DoesNotDependOnWhoFitsTheBaseline(t *testing.T) {
	l := newLogAt(t, featurelevel.DividedStages)
	l.node("a", "s-a", 1)
	s := wire.Stage{Name: "test", Kind: stagekind.Test, Run: jobfile.Batch, Tasks: 1, Version: 1}
	s.Inputs = map[string]string{"weights": hashOf("weights")}
	l.submit("alone", s)
	token := l.place(false, on("alone/test/0", "a"))
	l.must(wire.CmdTaskResult, wire.TaskResult{Task: "alone/test/0", Token: token})

	s.Inputs["logistic"] = hashOf("logistic")
	l.submit("j", s)
	got, _ := l.s.Read().Stage(nil, "j", "test")
	if want := "alone/test"; got.Reused != want {
		t.Errorf("reused = %q, want %q", got.Reused, want)
	}
	if want := s.Inputs["logistic"]; got.Resolved["logistic"] != want {
		t.Errorf("input logistic = %q, want %q", got.Resolved["logistic"], want)
	}
}

func TestMemoryFor_CountsTheDatasetThatAnExtractionContinues(t *testing.T) {
	l := dividingLog(t, featurelevel.DividedStages, 100_000_000)
	s := sourced()
	s.Settings = []byte(`{"source":{"kind":"attempts"}}`)
	l.submit("second", s)
	l.extract("second", 100_000_000)
	l.submit("j", s)
	v := l.s.Read()
	stored, _ := v.Stage(nil, "j", "extract")
	if got := v.MemoryFor(stored); got < 1000 {
		t.Errorf("estimate = %d MB, want at least 1000", got)
	}
}

package state_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// fedRun describes a run of a pipeline for the model rasch. Its outputs are named after its ID.
type fedRun struct {
	id                   string // PIPELINE-NUMBER
	keys                 string // further keys of the job file
	mask                 string // fingerprint of the dataset's mask key; if it is empty, the dataset has no record
	experiment, backfill bool
	regularData          bool // the experiment overrides nothing under source, data or mask
	declines             bool // the worker finds that another pipeline's answers do not fit
	lost                 int64
	mode                 string // of the lake
}

// continuation says what a run has started from, and which pipeline feeds the model afterwards.
type continuation struct{ Base, Stored, Baseline, Feeder string }

// fedSubmission returns a run with the stages that the feed depends on.
func (l *log) fedSubmission(r fedRun) wire.SubmitJob {
	l.t.Helper()
	const file = "name: %s\nkind: pipeline\nsource: {kind: lake, lake: {url: /logs, mode: %q}}\nregister: {model: rasch}\n%s"
	name, _, _ := strings.Cut(r.id, "-")
	s, err := expand.Submit(fmt.Sprintf(file, name, r.mode, r.keys), expand.Run{At: l.now, Level: l.s.Read().Level(), Backfill: r.backfill})
	if err != nil {
		l.t.Fatal(err)
	}
	register := slices.IndexFunc(s.Stages, func(s wire.Stage) bool { return s.Name == "register" })
	stages := slices.Concat(s.Stages[:2], l.lifeOf(r.id))
	stages[1].TrainingSkip = nil
	if l.s.Read().Level() >= featurelevel.RenamedPipelines { // the submissions of earlier logs have no facts
		stages[3].Facts = s.Stages[register].Facts
	}
	j := wire.Job{ID: r.id, Name: name, Kind: "pipeline", Schedule: name}
	if r.experiment {
		j.Schedule = ""
		j.Role = wire.Experiment
		j.RegularData = r.regularData
	}
	return wire.SubmitJob{Job: j, Stages: stages}
}

func (l *log) completeFedStage(r fedRun, stage string) wire.Assignment {
	l.t.Helper()
	result := wire.TaskResult{Task: r.id + "/" + stage + "/0"}
	result.Token = l.place(false, on(result.Task, "a"))
	result.Outputs = map[string]string{"extraction": r.id, "dataset": r.id, "profile": r.id}
	if r.mask != "" && stage == "extract" {
		result.Dataset = &wire.Dataset{ID: r.id, Name: r.id, Mask: r.mask}
	}
	a := l.s.Read().Assignments(nil, "a", "s-a")[0]
	result.Inherited = a.Stored != nil && a.Stored.Pipeline != "" && !a.Stored.Discard && !r.declines
	if a.LossCheck != nil {
		result.Loss = &wire.CountedLoss{LossBasis: a.LossCheck.LossBasis, LostHistory: wire.LostHistory{Answers: r.lost}}
	}
	if a.Level < featurelevel.RenamedPipelines {
		result.Result = settingsOf(l.t, map[string]any{"validation": map[string]any{"lost": result.Loss}})
	}
	l.must(wire.CmdTaskResult, result)
	return a
}

func (l *log) runFed(r fedRun) continuation {
	l.t.Helper()
	l.must(wire.CmdSubmitJob, l.fedSubmission(r))
	extract := l.completeFedStage(r, "extract")
	validate := l.completeFedStage(r, "validate")
	l.ends(r.id, r.id, asIs)
	c := continuation{Base: extract.Stage.Inputs["base"], Baseline: validate.Stage.Inputs["reference"]}
	if extract.Stored != nil {
		c.Stored = extract.Stored.Hash
	}
	if feed, ok := l.s.Read().Feed(nil, rasch); ok {
		c.Feeder = feed.Pipeline
	}
	return c
}

// scheduleOnly replaces all schedules.
func (l *log) scheduleOnly(names ...string) {
	for _, s := range l.s.Read().Schedules(nil) {
		l.must(wire.CmdDeleteSchedule, wire.DeleteSchedule{Name: s.Name})
	}
	for _, name := range names {
		l.must(wire.CmdPutSchedule, wire.PutSchedule{Schedule: wire.Schedule{Name: name, When: jobfile.ScheduleSpec{Cron: "@daily"}}})
	}
}

// renamedLog returns a log in which the pipeline "old" feeds the model, and only "new" has a schedule.
func renamedLog(t *testing.T, level int) *log {
	l := registryAt(t, level)
	l.runFed(fedRun{id: "old-1"})
	l.forceInTurn(1)
	l.scheduleOnly("new")
	return l
}

func TestRename_ContinuesTheFeedingPipeline(t *testing.T) {
	const filter = "data: {filter: [{column: kind, keep: [quiz]}]}"
	from := func(job, feeder string) continuation { return continuation{Base: job, Baseline: job, Feeder: feeder} }
	for name, c := range map[string]struct {
		prepare func(*log)
		run     fedRun
		want    continuation
	}{
		"renamed":       {want: from("old-1", "new")},
		"lost answers":  {run: fedRun{lost: 1}, want: from("old-1", "old")},
		"experiment":    {run: fedRun{experiment: true}, want: from("old-1", "old")},
		"backfill":      {run: fedRun{backfill: true}, want: continuation{Feeder: "old"}},
		"new filter":    {run: fedRun{keys: filter}, want: continuation{Baseline: "old-1", Feeder: "new"}},
		"fresh":         {run: fedRun{keys: "fresh: true", lost: 1}, want: continuation{Baseline: "old-1", Feeder: "old"}},
		"other mask":    {run: fedRun{keys: "mask: {key: 'env:OTHER'}"}, want: from("", "old")},
		"other columns": {run: fedRun{keys: "data: {columns: {correct: passed}}"}, want: from("", "old")},
		"no schedule":   {prepare: func(l *log) { l.scheduleOnly() }, want: from("old-1", "old")},
		"two schedules": {prepare: func(l *log) { l.scheduleOnly("old", "new") }, want: from("old-1", "old")},
		"after a trial of the old pipeline": {
			prepare: func(l *log) { l.runFed(fedRun{id: "old-2", keys: filter, experiment: true}) },
			want:    continuation{Base: "old-1", Baseline: "old-2", Feeder: "new"},
		},
		"after an outdated trial": {want: from("old-2", "new"), prepare: func(l *log) {
			l.runFed(fedRun{id: "new-1", experiment: true})
			l.runFed(fedRun{id: "old-2"})
		}},
		"with its own answers": {want: from("new-1", "new"), prepare: func(l *log) {
			l.runFed(fedRun{id: "new-1", lost: 1})
			l.runFed(fedRun{id: "old-2"})
		}},
		"back to a former name": {want: from("third-1", "new"), prepare: func(l *log) {
			l.runFed(fedRun{id: "new-1"})
			l.scheduleOnly("third")
			l.runFed(fedRun{id: "third-1"})
			l.scheduleOnly("new")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			l := renamedLog(t, featurelevel.RenamedPipelines)
			if c.prepare != nil {
				c.prepare(l)
			}
			c.run.id = "new-9"
			got := l.runFed(c.run)
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestRename_OffersTheFeedingPipelinesSet(t *testing.T) {
	from := func(job, feeder string) continuation { return continuation{Stored: job, Baseline: job, Feeder: feeder} }
	const otherMask = "mask: {key: 'env:OTHER'}"
	returnToNew := func(l *log) {
		l.runFed(fedRun{id: "new-1"})
		l.scheduleOnly("third")
		l.runFed(fedRun{id: "third-1"})
		l.scheduleOnly("new")
	}
	for name, c := range map[string]struct {
		prepare func(*log)
		run     fedRun
		want    continuation
	}{
		"renamed":               {want: from("old-1", "new")},
		"lost answers":          {run: fedRun{lost: 1}, want: from("old-1", "old")},
		"experiment":            {run: fedRun{experiment: true}, want: from("old-1", "old")},
		"backfill":              {run: fedRun{backfill: true}, want: continuation{Stored: "old-1", Feeder: "old"}},
		"new filter":            {run: fedRun{keys: quizFilter}, want: from("old-1", "new")},
		"edit that fits":        {run: fedRun{keys: otherMask}, want: from("old-1", "old")},
		"edit that is declined": {run: fedRun{keys: otherMask, declines: true}, want: continuation{Stored: "old-1", Feeder: "old"}},
		"fresh":                 {run: fedRun{keys: "fresh: true", lost: 1}, want: from("old-1", "old")},
		"other course":          {run: fedRun{keys: "course: other"}, want: continuation{Feeder: "old"}},
		"no schedule":           {prepare: func(l *log) { l.scheduleOnly() }, want: from("old-1", "old")},
		"back to a former name": {prepare: returnToNew, want: from("third-1", "new")},
		"after a trial of the old pipeline": {
			prepare: func(l *log) { l.runFed(fedRun{id: "old-2", keys: quizFilter, experiment: true}) },
			want:    continuation{Stored: "old-1", Baseline: "old-2", Feeder: "new"},
		},
		"after an outdated trial": {want: from("old-2", "new"), prepare: func(l *log) {
			l.runFed(fedRun{id: "new-1", experiment: true, regularData: true})
			l.runFed(fedRun{id: "old-2"})
		}},
		"with its own answers": {want: from("new-1", "new"), prepare: func(l *log) {
			l.runFed(fedRun{id: "new-1", lost: 1})
			l.runFed(fedRun{id: "old-2"})
		}},
		"after a declining pipeline has got the feed": {
			want: continuation{Stored: "new-1", Baseline: "new-1", Feeder: "new"},
			prepare: func(l *log) {
				l.runFed(fedRun{id: "new-1"})
				l.scheduleOnly("third")
				l.runFed(fedRun{id: "third-1", declines: true})
				l.scheduleOnly("new")
			},
		},
		"after a retry under the former name": {want: from("third-1", "new"), prepare: func(l *log) {
			returnToNew(l)
			retry := l.retryExtraction("new-1")
			l.completeFedStage(fedRun{id: retry}, "extract")
			l.must(wire.CmdStopJob, wire.StopJob{Job: retry})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			l := renamedLog(t, featurelevel.StoredRecords)
			if c.prepare != nil {
				c.prepare(l)
			}
			c.run.id = "new-9"
			got := l.runFed(c.run)
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestRename_KeepsSharedAnswersIfTheOfferDoesNotFit(t *testing.T) {
	l := renamedLog(t, featurelevel.StoredRecords)
	l.runFed(fedRun{id: "new-1"})
	l.scheduleOnly("old")
	back := fedRun{id: "old-2", declines: true}
	l.must(wire.CmdSubmitJob, l.fedSubmission(back))
	if got := l.completeFedStage(back, "extract").Stored; got.Pipeline != "new" {
		t.Errorf("first attempt: got %+v, want the answers of pipeline new", got)
	}
	if got := l.completeFedStage(back, "extract").Stored; got.Hash != "old-1" || got.Pipeline != "" {
		t.Errorf("second attempt: got %+v, want the pipeline's own answers", got)
	}
}

func TestRename_ContinuesOnlyAfterTheUpgrade(t *testing.T) {
	l := renamedLog(t, featurelevel.RenamedPipelines-1)
	got := l.runFed(fedRun{id: "new-1"})
	if want := (continuation{Feeder: "old"}); got != want {
		t.Errorf("before the upgrade: got %+v, want %+v", got, want)
	}
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.RenamedPipelines})
	l.scheduleOnly("third")
	got = l.runFed(fedRun{id: "third-1"})
	if want := (continuation{Base: "old-1", Baseline: "old-1", Feeder: "third"}); got != want {
		t.Errorf("after the upgrade: got %+v, want %+v", got, want)
	}
}

func TestRename_RetentionKeepsTheSourceUntilTheTakeover(t *testing.T) {
	for _, level := range []int{featurelevel.RenamedPipelines, featurelevel.StoredRecords} {
		l := renamedLog(t, level)
		if !l.s.Read().SourceJobs()["old-1"] {
			t.Errorf("level %d, before the takeover: retention may delete old-1, want it protected", level)
		}
		l.runFed(fedRun{id: "new-1"})
		if l.s.Read().SourceJobs()["old-1"] {
			t.Errorf("level %d, after the takeover: old-1 is protected, want it released", level)
		}
	}
}

func TestRename_PlanNamesTheStoredAnswers(t *testing.T) {
	for _, level := range []int{featurelevel.RenamedPipelines, featurelevel.StoredRecords} {
		l := renamedLog(t, level)
		run := l.fedSubmission(fedRun{id: "new-1"})
		plan := state.PlanStages(l.s.Read(), "new", run.Stages)
		if got := plan[0].Why; !strings.Contains(got, "pipeline old") {
			t.Errorf("level %d: got %q, want the name of the old pipeline", level, got)
		}
	}
}

func TestWaitingData_CountsRegularRuns(t *testing.T) {
	l := renamedLog(t, featurelevel.RenamedPipelines)
	for _, step := range []struct {
		run  fedRun
		want int
	}{
		{fedRun{id: "new-1", lost: 1}, 1},
		{fedRun{id: "new-2", experiment: true}, 1},
		{fedRun{id: "new-3", lost: 1}, 2},
		{fedRun{id: "new-4"}, 0},
	} {
		l.runFed(step.run)
		if got := len(l.s.Read().WaitingData(rasch).Runs); got != step.want {
			t.Errorf("after %s: got %d runs, want %d", step.run.id, got, step.want)
		}
	}
}

func TestHasStoredAnswers_CoversAPipelineAndItsFormerName(t *testing.T) {
	v := renamedLog(t, wire.FeatureLevel).s.Read()
	for _, c := range []struct {
		pipeline, model, course string
		want                    bool
	}{
		{"old", "", "", true},
		{"new", rasch, "", true},
		{"new", rasch, "latin", false},
		{"new", "other", "", false},
	} {
		if got := v.HasStoredAnswers(c.pipeline, c.model, c.course); got != c.want {
			t.Errorf("HasStoredAnswers(%q, %q, %q) = %t, want %t", c.pipeline, c.model, c.course, got, c.want)
		}
	}
}

func TestRename_KeepsTheBaselineOfAFullExportWithoutASchedule(t *testing.T) {
	for level, want := range map[int]string{featurelevel.CutExports - 1: "", featurelevel.CutExports: "old-1"} {
		l := registryAt(t, level)
		l.runFed(fedRun{id: "old-1", mode: "full"})
		l.forceInTurn(1)
		if got := l.runFed(fedRun{id: "new-1", mode: "full", declines: true}).Baseline; got != want {
			t.Errorf("level %d: baseline = %q, want %q", level, got, want)
		}
	}
}

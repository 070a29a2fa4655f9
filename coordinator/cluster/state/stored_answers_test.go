package state_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestRetryJob_FreshRunDiscardsStoredAnswersOnce(t *testing.T) {
	for name, c := range map[string]struct {
		level                    int
		isCompleted, wantDiscard bool
	}{
		"Completed":       {featurelevel.ChangingTables, true, false},
		"Stopped":         {featurelevel.ChangingTables, false, true},
		"PreviousRelease": {featurelevel.ChangingTables - 1, true, true},
		"CompletedOnSet":  {featurelevel.StoredRecords, true, false},
		"StoppedOnSet":    {featurelevel.StoredRecords, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLogAt(t, c.level)
			l.node("a", "s-a", 1)
			complete := func(task string) {
				token := l.place(false, on(task, "a"))
				l.must(wire.CmdTaskResult, wire.TaskResult{Task: task, Token: token, Outputs: map[string]string{"extraction": "E"}})
			}
			s := sourced()
			s.Settings = json.RawMessage(`{"source":{"kind":"kafka"}}`)
			submit := func(id string) {
				l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: id, Name: "p"}, Stages: []wire.Stage{s}})
			}
			submit("first")
			complete("first/extract/0")
			s.Fresh = true
			s.Inputs = nil
			submit("fresh")
			if c.isCompleted {
				complete("fresh/extract/0")
			} else {
				l.must(wire.CmdStopJob, wire.StopJob{Job: "fresh"})
			}

			l.must(wire.CmdRetryJob, wire.RetryJob{Job: "fresh", From: "extract"})
			l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.Oldest}) // tasks start only after the migration
			l.place(false, on("fresh/extract/0", "a"))
			if got := l.s.Read().Assignments(nil, "a", "s-a")[0].Stored.Discard; got != c.wantDiscard {
				t.Errorf("got Discard %t, want %t", got, c.wantDiscard)
			}
		})
	}
}

const (
	quizFilter = "data: {filter: [{column: kind, keep: [quiz]}]}"
	examFilter = "data: {filter: [{column: kind, keep: [exam]}]}"
	freshRun   = "fresh: true"
)

// readSource runs only the extraction of a run, and returns the stored answers that its worker has got.
func (l *log) readSource(r fedRun) wire.StoredExtraction {
	l.t.Helper()
	l.must(wire.CmdSubmitJob, l.fedSubmission(r))
	return l.finishReading(r.id)
}

// finishReading completes a job's extraction, and stops the job.
func (l *log) finishReading(job string) wire.StoredExtraction {
	l.t.Helper()
	a := l.completeFedStage(fedRun{id: job}, "extract")
	l.must(wire.CmdStopJob, wire.StopJob{Job: job})
	if a.Stored == nil {
		return wire.StoredExtraction{}
	}
	return *a.Stored
}

// retryExtraction returns the ID of the job that repeats the extraction.
func (l *log) retryExtraction(job string) string {
	l.t.Helper()
	return l.must(wire.CmdRetryJob, wire.RetryJob{Job: job, From: "extract", As: job + "-copy"}).ID
}

func (l *log) warningsOf(job string) string {
	v := l.s.Read()
	j, _ := v.Job(nil, job)
	return string(jobview.Of(v, nil, j, 0).Result["warnings"])
}

func TestStoredAnswers_NextRunContinues(t *testing.T) {
	trial := func(id, keys string) fedRun { return fedRun{id: id, keys: keys, experiment: true} }
	first := fedRun{id: "p-1"}
	for name, c := range map[string]struct {
		before []fedRun
		next   fedRun
		want   string
	}{
		"undone edit":                {before: []fedRun{first, {id: "p-2", keys: quizFilter}}, want: "p-2"},
		"experiment with its data":   {before: []fedRun{first, {id: "p-2", experiment: true, regularData: true}}, want: "p-2"},
		"experiment with other data": {before: []fedRun{first, trial("p-2", quizFilter)}, want: "p-1"},
		"experiment with equal keys": {before: []fedRun{first, trial("p-2", "")}, want: "p-1"},
		"backfill":                   {before: []fedRun{first, {id: "p-2", backfill: true}}, want: "p-1"},
		"fresh backfill reads":       {before: []fedRun{first}, next: fedRun{keys: freshRun, backfill: true}, want: "p-1"},
		"other pipeline":             {before: []fedRun{{id: "q-1"}}},
		"first experiment":           {before: []fedRun{first, trial("p-2", examFilter)}, next: trial("", quizFilter), want: "p-1"},
		"repeated experiment":        {before: []fedRun{trial("p-1", quizFilter), {id: "p-2"}}, next: trial("", quizFilter), want: "p-1"},
		"only experiments":           {before: []fedRun{trial("p-1", ""), trial("p-2", examFilter)}, next: trial("", quizFilter), want: "p-2"},
		"run after an experiment":    {before: []fedRun{trial("p-1", quizFilter)}, want: "p-1"},
	} {
		t.Run(name, func(t *testing.T) {
			l := registryAt(t, featurelevel.StoredRecords)
			for _, r := range c.before {
				l.readSource(r)
			}
			c.next.id = "p-9"
			got := l.readSource(c.next)
			if got.Hash != c.want || got.Discard {
				t.Errorf("got %q with Discard %t, want %q without", got.Hash, got.Discard, c.want)
			}
		})
	}
}

func TestStoredAnswers_OlderRunOnlyReads(t *testing.T) {
	l := registryAt(t, featurelevel.StoredRecords)
	l.must(wire.CmdSubmitJob, l.fedSubmission(fedRun{id: "p-1", keys: freshRun}))
	l.must(wire.CmdStopJob, wire.StopJob{Job: "p-1"})
	l.readSource(fedRun{id: "p-2", keys: quizFilter})

	got := l.finishReading(l.retryExtraction("p-1"))
	if got.Hash != "p-2" || got.Discard {
		t.Errorf("retry: got %+v, want p-2 without Discard", got)
	}
	if warnings := l.warningsOf("p-1"); !strings.Contains(warnings, "only reads") {
		t.Errorf("got the warnings %s, want a notice that the retry only reads", warnings)
	}
	if got := l.readSource(fedRun{id: "p-3"}); got.Hash != "p-2" {
		t.Errorf("next run: got %s, want p-2", got.Hash)
	}
}

func TestStoredAnswers_CachedResultOutranksOlderRuns(t *testing.T) {
	l := registryAt(t, featurelevel.StoredRecords)
	commitPlan := func(job string) uint64 {
		l.must(wire.CmdSubmitJob, l.fedSubmission(fedRun{id: job}))
		token := l.place(false, on(job+"/extract/0", "a"))
		l.must(wire.CmdPutPlan, wire.PutPlan{Task: job + "/extract/0", Token: token, Plan: "P"})
		return token
	}
	token := commitPlan("p-1")
	l.must(wire.CmdTaskResult, wire.TaskResult{Task: "p-1/extract/0", Token: token, Outputs: map[string]string{"extraction": "p-1"}})
	l.must(wire.CmdSubmitJob, l.fedSubmission(fedRun{id: "p-2", keys: quizFilter}))
	l.must(wire.CmdStopJob, wire.StopJob{Job: "p-2"})
	commitPlan("p-3")

	l.finishReading(l.retryExtraction("p-2"))
	if got := l.readSource(fedRun{id: "p-4"}); got.Hash != "p-1" {
		t.Errorf("got %s, want p-1", got.Hash)
	}
}

func TestStoredAnswers_ConcurrentRunsTakeTurns(t *testing.T) {
	for name, c := range map[string]struct {
		slow        fedRun // starts from p-1, and is still running when the fast run stores
		fastKeys    string
		isSlowOlder bool
		wantRestart bool
		wantSet     string
	}{
		"newer run":              {wantRestart: true, wantSet: "p-slow"},
		"newer run after fresh":  {fastKeys: freshRun, wantRestart: true, wantSet: "p-slow"},
		"older fresh run":        {slow: fedRun{keys: freshRun}, isSlowOlder: true, wantRestart: true, wantSet: "p-fast"},
		"backfill":               {slow: fedRun{backfill: true}, wantSet: "p-fast"},
		"backfill after fresh":   {slow: fedRun{backfill: true}, fastKeys: freshRun, wantRestart: true, wantSet: "p-fast"},
		"experiment after fresh": {slow: fedRun{experiment: true}, fastKeys: freshRun, wantRestart: true, wantSet: "p-fast"},
	} {
		t.Run(name, func(t *testing.T) {
			l := registryAt(t, featurelevel.StoredRecords)
			l.node("b", "s-b", 4)
			l.readSource(fedRun{id: "p-1"})
			c.slow.id = "p-slow"
			runs := []fedRun{{id: "p-fast", keys: c.fastKeys}, c.slow}
			if c.isSlowOlder {
				slices.Reverse(runs)
			}
			for _, r := range runs {
				l.must(wire.CmdSubmitJob, l.fedSubmission(r))
			}
			l.place(false, on("p-slow/extract/0", "b"))
			l.finishReading("p-fast")

			isRestarted := len(l.s.Read().Assignments(nil, "b", "s-b")) == 0
			if isRestarted != c.wantRestart {
				t.Fatalf("got restarted %t, want %t", isRestarted, c.wantRestart)
			}
			if isRestarted {
				if got := l.finishReading("p-slow"); got.Hash != "p-fast" || got.Discard {
					t.Errorf("after the restart: got %+v, want p-fast without Discard", got)
				}
			}
			if got := l.readSource(fedRun{id: "p-9"}); got.Hash != c.wantSet {
				t.Errorf("next run: got %s, want %s", got.Hash, c.wantSet)
			}
		})
	}
}

func TestStoredAnswers_OutliveTheirJob(t *testing.T) {
	l := registryAt(t, featurelevel.StoredRecords)
	l.readSource(fedRun{id: "p-1"})
	l.readSource(fedRun{id: "p-2", keys: quizFilter})
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"p-2"}})
	got := l.readSource(fedRun{id: "p-3"})
	if got.Hash != "p-2" || !strings.Contains(string(got.Settings), "quiz") {
		t.Errorf("got %s with the settings %s, want p-2 with its filter", got.Hash, got.Settings)
	}
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"p-1", "p-3"}})
	if got := l.s.Read().LatestResults(); len(got) != 0 {
		t.Errorf("after the last job was deleted: got %d records, want none", len(got))
	}
}

func TestStoredAnswers_RetentionKeepsTheJobOfTheSet(t *testing.T) {
	l := registryAt(t, featurelevel.StoredRecords)
	l.scheduleOnly("p")
	l.readSource(fedRun{id: "p-1", experiment: true, regularData: true})
	l.readSource(fedRun{id: "p-2", experiment: true, keys: quizFilter})
	if !l.s.Read().SourceJobs()["p-1"] {
		t.Error("retention may delete p-1, want it protected")
	}
}

func TestStoredAnswers_AreReferencedOnlyWhileNeeded(t *testing.T) {
	l := registryAt(t, featurelevel.StoredRecords)
	isReferenced := func() bool {
		return slices.ContainsFunc(l.s.Read().References(), func(r state.Reference) bool { return r.Hash == "p-1" })
	}
	l.readSource(fedRun{id: "p-1"})
	l.must(wire.CmdSubmitJob, l.fedSubmission(fedRun{id: "p-2", backfill: true}))
	l.readSource(fedRun{id: "p-3"})
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"p-1"}})
	if !isReferenced() {
		t.Error("the backfill's stored answers are not referenced")
	}

	l.readSource(fedRun{id: "p-4", keys: freshRun})
	if s, _ := l.s.Read().Stage(nil, "p-4", "extract"); s.Resolved["base"] != "" {
		t.Errorf("the fresh run keeps the discarded answers %s", s.Resolved["base"])
	}
}

func TestStoredAnswers_LostSetDoesNotReviveASeries(t *testing.T) {
	l := registryAt(t, featurelevel.StoredRecords)
	l.readSource(fedRun{id: "p-1", experiment: true})
	lost := strings.Repeat("a", 64)
	l.must(wire.CmdSubmitJob, l.fedSubmission(fedRun{id: "p-2", keys: freshRun}))
	token := l.place(false, on("p-2/extract/0", "a"))
	l.must(wire.CmdTaskResult, wire.TaskResult{Task: "p-2/extract/0", Token: token, Outputs: map[string]string{"extraction": lost}})
	l.must(wire.CmdWriteOffBlob, wire.WriteOffBlob{Hash: lost, Reason: "disk", Outputs: []string{lost}})
	if got := l.readSource(fedRun{id: "p-3"}); got.Hash != "" {
		t.Errorf("got %s, want no stored answers", got.Hash)
	}
}

func TestStoredAnswers_UpgradeContinuesTheLastRegularRun(t *testing.T) {
	l := registryAt(t, featurelevel.StoredRecords-1)
	l.readSource(fedRun{id: "p-1"})
	l.readSource(fedRun{id: "p-2", keys: quizFilter})
	l.readSource(fedRun{id: "p-3", keys: examFilter, experiment: true})
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.StoredRecords})

	l.finishReading(l.retryExtraction("p-1"))
	got := l.readSource(fedRun{id: "p-4"})
	if got.Hash != "p-2" || !strings.Contains(string(got.Settings), "quiz") {
		t.Errorf("got %s with the settings %s, want p-2 with its filter", got.Hash, got.Settings)
	}
	if warnings := l.warningsOf("p-4"); !strings.Contains(warnings, "p-3") {
		t.Errorf("first run: got the warnings %s, want the job p-3", warnings)
	}
	l.readSource(fedRun{id: "p-5"})
	if warnings := l.warningsOf("p-5"); warnings != "" {
		t.Errorf("second run: got the warnings %s, want none", warnings)
	}
	if got := l.readSource(fedRun{id: "p-6", keys: examFilter, experiment: true}); got.Hash != "p-3" || len(got.Settings) == 0 {
		t.Errorf("experiment: got %+v, want p-3 with settings", got)
	}
}

func TestStoredAnswers_RunDuringUpgradeStores(t *testing.T) {
	l := registryAt(t, featurelevel.StoredRecords-1)
	l.readSource(fedRun{id: "p-1"})
	l.must(wire.CmdSubmitJob, l.fedSubmission(fedRun{id: "p-2"}))
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.StoredRecords})
	if got := l.finishReading("p-2"); got.Hash != "p-1" {
		t.Errorf("waiting run: got %s, want p-1", got.Hash)
	}
	if got := l.readSource(fedRun{id: "p-3"}); got.Hash != "p-2" {
		t.Errorf("next run: got %s, want p-2", got.Hash)
	}
}

func TestPlanStages_ComparesWithTheSet(t *testing.T) {
	l := registryAt(t, featurelevel.StoredRecords)
	l.readSource(fedRun{id: "p-1"})
	l.readSource(fedRun{id: "p-2", keys: quizFilter})
	for keys, want := range map[string]wire.Action{"": wire.ActionRun, quizFilter: wire.ActionAsk} {
		got := state.PlanStages(l.s.Read(), "p", l.fedSubmission(fedRun{id: "p-3", keys: keys}).Stages)[0]
		if got.Action != want || !strings.Contains(got.Why, "p-2") {
			t.Errorf("keys %q: got %s because %q, want %s because of p-2", keys, got.Action, got.Why, want)
		}
	}
}

func TestHasRegularData(t *testing.T) {
	v := newLogAt(t, featurelevel.StoredRecords).s.Read()
	for overrides, want := range map[string]bool{
		"train.epochs": true, "train.epochs,fresh,source.accept_gap": true, "database": true,
		"": false, "source.to": false, "train.epochs,data.filter": false, "mask": false,
	} {
		if got := v.HasRegularData(&wire.SubmitRequest{Overrides: overrides}, wire.Experiment); got != want {
			t.Errorf("overrides %q: got %t, want %t", overrides, got, want)
		}
	}
}

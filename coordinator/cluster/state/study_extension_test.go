package state_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// searchJob returns the command that submits a search of the pipeline "p", which extends the job study unless that is empty.
func (l *log) searchJob(id, study string) wire.SubmitJob {
	l.t.Helper()
	const file = "name: p\nkind: pipeline\nsource: {kind: lake, lake: {url: /logs}}\nregister: {model: rasch}\n" +
		"tune: {trials: %d, space: {train.lr: {low: 0.002, high: 0.03}}}\n"
	v := l.s.Read()
	text := fmt.Sprintf(file, 4+len(v.JobsNamed(nil, "p", 0)))
	run, err := expand.Extend(expand.Run{At: l.now, Level: v.Level(), State: v}, study, text)
	if err != nil {
		l.t.Fatal(err)
	}
	s, err := expand.Submit(text, run)
	if err != nil {
		l.t.Fatal(err)
	}
	j := wire.Job{ID: id, Name: "p", Kind: "pipeline", Spec: s.Text, At: run.At, Extends: study}
	j.Role = v.RoleOf(&wire.SubmitRequest{Extends: study}, &s.Spec)
	return wire.SubmitJob{Job: j, Stages: s.Stages}
}

// runUntilStudy runs a search up to its trials, on a dataset of its own.
func (l *log) runUntilStudy(id string) {
	l.t.Helper()
	l.must(wire.CmdSubmitJob, l.searchJob(id, ""))
	dataset := hashOf("dataset of " + id)
	for _, stage := range []string{"extract", "validate", "shard"} {
		result := wire.TaskResult{Task: id + "/" + stage + "/0", Outputs: map[string]string{"shards": hashOf("shards of " + id)}}
		if stage != "shard" {
			result.Outputs = map[string]string{"dataset": dataset, "extraction": hashOf("extraction of " + id)}
			result.Dataset = &wire.Dataset{ID: dataset}
		}
		result.Token = l.place(false, on(result.Task, "a"))
		l.must(wire.CmdTaskResult, result)
	}
	l.must(wire.CmdStopJob, wire.StopJob{Job: id})
}

// studyLog returns a log with the search "study", and the search "later", which has read more answers.
func studyLog(t *testing.T) *log {
	t.Helper()
	l := newLogAt(t, featurelevel.ExtendedStudies)
	l.node("a", "s-a", 1)
	l.runUntilStudy("study")
	l.runUntilStudy("later")
	return l
}

func TestExtension_UsesTheStudysDataAndStoresNothing(t *testing.T) {
	l := studyLog(t)
	before := l.s.Read().LatestResults()
	l.must(wire.CmdSubmitJob, l.searchJob("first", "study"))
	l.must(wire.CmdSubmitJob, l.searchJob("second", "first"))
	for _, id := range []string{"first", "second"} {
		shard, _ := l.s.Read().Stage(nil, id, "shard")
		if want := "study/shard"; shard.Reused != want {
			t.Errorf("job %s reuses the shards of %q, want %q", id, shard.Reused, want)
		}
		if got, want := l.job(id).At, l.job("study").At; got != want {
			t.Errorf("job %s has the time %d, want %d", id, got, want)
		}
	}
	if diff := cmp.Diff(before, l.s.Read().LatestResults()); diff != "" {
		t.Errorf("latest results (-want +got):\n%s", diff)
	}
}

func TestExtension_RefusesADatasetThatHasChanged(t *testing.T) {
	old := hashOf("dataset of study")
	cleaned := hashOf("cleaned")
	for name, c := range map[string]struct {
		erase wire.Erase
		want  string
	}{
		"deleted": {wire.Erase{Replaced: map[string]string{old: ""}}, "its dataset is gone"},
		"rebuilt": {wire.Erase{Replaced: map[string]string{old: cleaned}, Datasets: []wire.Dataset{{ID: cleaned}}}, "has rebuilt"},
	} {
		t.Run(name, func(t *testing.T) {
			l := studyLog(t)
			extension := l.searchJob("extension", "study")
			l.must(wire.CmdErase, c.erase)
			l.declined(wire.CmdSubmitJob, extension, wire.CodeConflict, c.want)
		})
	}
}

func TestExtension_RetryKeepsTheData(t *testing.T) {
	l := studyLog(t)
	l.must(wire.CmdSubmitJob, l.searchJob("extension", "study"))
	l.must(wire.CmdStopJob, wire.StopJob{Job: "extension"})
	l.declined(wire.CmdRetryJob, wire.RetryJob{Job: "extension", From: "extract"}, wire.CodeConflict, "cannot read its data again")
	l.must(wire.CmdRetryJob, wire.RetryJob{Job: "extension", From: "shard"})
}

func TestExtension_FeedsNoHistories(t *testing.T) {
	l := registryAt(t, featurelevel.ExtendedStudies)
	l.runUntilStudy("study")
	extension := l.fedSubmission(fedRun{id: "p-1"}) // without Extends, its release would move the feed
	extension.Job.Extends = "study"
	l.must(wire.CmdSubmitJob, extension)
	version := l.ends("p-1", "p-1", asIs)
	l.must(wire.CmdPromote, wire.Promote{Model: rasch, Version: version, Stage: wire.Production})
	feed, ok := l.s.Read().Feed(nil, rasch)
	if !ok {
		t.Fatal("the model has no feed, want an empty feed")
	}
	if len(feed.Datasets) > 0 {
		t.Errorf("datasets = %+v, want none", feed.Datasets)
	}
}

func TestExtension_RefusesAnotherSource(t *testing.T) {
	v := studyLog(t).s.Read()
	const file = "name: p\nkind: pipeline\nsource: {kind: lake, lake: {url: /other}}\n"
	_, err := expand.Extend(expand.Run{Level: v.Level(), State: v}, "study", file)
	if err == nil {
		t.Error("got no error, want a refusal")
	}
}

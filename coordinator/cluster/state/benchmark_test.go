package state_test

import (
	"testing"

	"cohort/coordinator/cluster/explain"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// benchmarkJob returns the command that submits a benchmark job of the pipeline "p".
func benchmarkJob(id, input string) wire.SubmitJob {
	extract := sourced()
	extract.Line = ""
	extract.Version = 0
	extract.Settings = []byte(`{"source":{"kind":"kafka"}}`)
	job := wire.Job{ID: id, Name: "p" + wire.BenchmarkSuffix, Role: wire.Benchmark}
	return wire.SubmitJob{Job: job, Stages: []wire.Stage{extract, divisibleValidation()}, Input: input}
}

// benchmarkLog returns a log in which the pipeline "p" has stored answers, and the benchmark job "read" is pending.
func benchmarkLog(t *testing.T) *log {
	t.Helper()
	l := newLogAt(t, featurelevel.Benchmarks)
	l.node("a", "s-a", 1)
	regular := sourced()
	regular.Line = state.ExtractionSeries("p", regular.Settings)
	l.submit("p", regular)
	l.extract("p", smallDataset)
	l.must(wire.CmdSubmitJob, benchmarkJob("read", ""))
	return l
}

func TestBenchmark_ReadsStoredAnswersOfItsPipeline(t *testing.T) {
	l := benchmarkLog(t)
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.Oldest})
	l.place(false, on("read/extract/0", "a"))
	got := l.s.Read().Assignments(nil, "a", "s-a")[0].Stored
	want := hashOf("extraction of p")
	if got == nil || got.Hash != want {
		t.Errorf("stored extraction = %+v, want %s", got, want)
	}
}

func TestBenchmark_TakesOnlyFinishedInput(t *testing.T) {
	l := benchmarkLog(t)
	l.refused(wire.CodeConflict, wire.CmdSubmitJob, benchmarkJob("j", "read"))
	l.refused(wire.CodeConflict, wire.CmdSubmitJob, benchmarkJob("j", "deleted"))
	l.extract("read", largeDataset)
	l.must(wire.CmdSubmitJob, benchmarkJob("j", "read"))
	l.expectDivided("validate", true)
	got := l.stage("validate").Resolved["extraction"]
	if want := hashOf("extraction of read"); got != want {
		t.Errorf("the validation reads %q, want %q", got, want)
	}
}

func TestBenchmark_ChangesNoDatasetOrFeatureSet(t *testing.T) {
	l := benchmarkLog(t)
	id := hashOf("dataset of p")
	before, _ := l.s.Read().Dataset(nil, id)
	result := wire.TaskResult{Task: "read/extract/0", Dataset: &wire.Dataset{ID: id}, Features: &wire.FeatureSet{ID: hashOf("f"), Name: "p"}}
	result.Token = l.place(false, on(result.Task, "a"))
	l.must(wire.CmdTaskResult, result)
	after, _ := l.s.Read().Dataset(nil, id)
	if *after != *before {
		t.Errorf("dataset = %+v, want %+v", after, before)
	}
	if sets := l.s.Read().FeatureSets(nil); len(sets) > 0 {
		t.Errorf("feature sets = %+v, want none", sets)
	}
}

func TestBenchmark_FailureNeedsNoAttentionAndIsNotRetried(t *testing.T) {
	l := benchmarkLog(t)
	token := l.place(false, on("read/extract/0", "a"))
	l.must(wire.CmdTaskResult, wire.TaskResult{Task: "read/extract/0", Token: token, Error: "broken", Cause: wire.CauseFatal})
	if items := explain.Attention(l.s.Read(), nil, l.now); len(items) > 0 {
		t.Errorf("items that need attention = %+v, want none", items)
	}
	l.refused(wire.CodeConflict, wire.CmdRetryJob, wire.RetryJob{Job: "read"})
}

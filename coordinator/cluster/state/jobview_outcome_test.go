package state_test

import (
	"strings"
	"testing"

	"cohort/coordinator/cluster/explain"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func (l *log) viewJob(id string) wire.JobView {
	l.t.Helper()
	return jobview.Of(l.s.Read(), nil, new(l.job(id)), 0)
}

func TestJobView_NotesASkippedTrainingAndARefusedPromotion(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		result   string
		wantNote string
		wantAUC  float64
	}{
		"promoted": {result: `"promoted": true, "why": "it passes"`, wantAUC: 0.8},
		"refused":  {result: `"promoted": false, "why": "no better"`, wantNote: "not promoted: no better", wantAUC: 0.8},
		"skipped":  {result: `"skipped": "no new answers"`, wantNote: "training skipped: no new answers"},
		"skipped and refused": {
			result:   `"skipped": "no new answers", "promoted": false, "why": "no better"`,
			wantNote: "training skipped: no new answers; not promoted: no better",
		},
		"a custom stage's keys": {result: `"promoted": "never", "why": 7`, wantAUC: 0.8},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLog(t)
			l.node("a", "s-a", 1)
			l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "j", Name: "j", Kind: "pipeline"}, Stages: []wire.Stage{batch("s")}})
			l.report("j", "s", wire.TaskResult{Result: []byte(`{"test": {"auc": 0.8}, ` + tc.result + `}`)})
			view := l.viewJob("j")
			if view.ResultNote != tc.wantNote {
				t.Errorf("note = %q, want %q", view.ResultNote, tc.wantNote)
			}
			if view.TestAUC != tc.wantAUC {
				t.Errorf("test AUC = %g, want %g", view.TestAUC, tc.wantAUC)
			}
		})
	}
}

func TestJobView_NotesTheFailedGatesOfAJobThatDoesNotPromote(t *testing.T) {
	t.Parallel()
	l := registryAt(t, featurelevel.GateSummaries)
	l.version("good", "w1", asIs)
	l.version("weak", "w2", func(e *wire.Evaluation) { e.Of.Accuracy = 0.6 })
	if got := l.viewJob("good").ResultNote; got != "" {
		t.Errorf("note of a job that passes = %q, want none", got)
	}
	const want = rasch + "@2 does not pass its gates: accuracy 0.6000 is below 0.7"
	if got := l.viewJob("weak").ResultNote; got != want {
		t.Errorf("note = %q, want %q", got, want)
	}
}

func TestJobView_BlamesNoGateForTheWeightsOfProduction(t *testing.T) {
	t.Parallel()
	l := registryAt(t, featurelevel.GateSummaries)
	l.must(wire.CmdPromote, to(l.version("first", "w1", asIs), wire.Production))
	l.version("again", "w1", func(e *wire.Evaluation) { e.Gain = 0 })
	const want = "the same weights were already in production"
	if got := l.viewJob("again").ResultNote; got != want {
		t.Errorf("note = %q, want %q", got, want)
	}
}

func TestJobView_DoesNotTakeErasedWeightsForEqual(t *testing.T) {
	t.Parallel()
	l := registryAt(t, featurelevel.GateSummaries)
	first := strings.Repeat("a", 64)
	second := strings.Repeat("b", 64)
	l.must(wire.CmdPromote, to(l.version("first", first, asIs), wire.Production))
	l.must(wire.CmdPromote, to(l.version("second", second, asIs), wire.Production))
	l.must(wire.CmdPromote, to(l.version("third", "w3", asIs), wire.Production))
	learned := []wire.LearnedVersion{{Model: rasch, Version: 1, DropWeights: true}, {Model: rasch, Version: 2, DropWeights: true}}
	l.must(wire.CmdErase, wire.Erase{Replaced: map[string]string{first: "", second: ""}, Learned: learned})
	if e, _ := l.s.Read().Evaluation(nil, "second/evaluate"); e.Candidate != e.BaselineWeights {
		t.Fatalf("hashes after the erasure = %s and %s, want the same marker", e.Candidate, e.BaselineWeights)
	}
	if got := l.viewJob("second").ResultNote; got != "" {
		t.Errorf("note = %q, want none", got)
	}
}

func TestJobView_NotesAReusedTraining(t *testing.T) {
	t.Parallel()
	l := registryAt(t, featurelevel.GateSummaries)
	train := batch("train")
	train.Kind = stagekind.Train
	train.Version = 1
	l.submit("first", train)
	l.report("first", "train", wire.TaskResult{Outputs: map[string]string{"weights": "w1"}})
	l.submit("again", train)
	for job, want := range map[string]string{"first": "", "again": "training reused from first"} {
		if got := l.viewJob(job).ResultNote; got != want {
			t.Errorf("note of job %s = %q, want %q", job, got, want)
		}
	}
}

func TestJobView_IsRetryableOnlyIfARetryMaySucceed(t *testing.T) {
	t.Parallel()
	upload := map[string]string{"events": "a file"}
	for name, tc := range map[string]struct {
		kind   stagekind.Kind
		inputs map[string]string
		cause  wire.Cause
		want   bool
	}{
		"success":           {kind: stagekind.Train},
		"a task's failure":  {kind: stagekind.Train, cause: wire.CauseTask, want: true},
		"invalid settings":  {kind: stagekind.Train, cause: wire.CauseFatal},
		"a failed gate":     {kind: stagekind.Noop, cause: wire.CauseGate},
		"an invalid upload": {kind: stagekind.Extract, inputs: upload, cause: wire.CauseFatal},
		"an invalid source": {kind: stagekind.Extract, cause: wire.CauseFatal, want: true},
		"a failed command":  {kind: stagekind.Exec, inputs: upload, cause: wire.CauseFatal, want: true},
		"a failed rollout":  {kind: stagekind.Promote, cause: wire.CauseFatal, want: true},
		"a refused export":  {kind: stagekind.Export, cause: wire.CauseFatal, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLog(t)
			node := wire.Node{ID: "a", Session: "s-a", Exec: true, Resources: wire.Resources{Cores: 1, MemoryMB: 1000}}
			l.must(wire.CmdRegisterNode, wire.RegisterNode{Node: node})
			stage := batch("s")
			stage.Kind = tc.kind
			stage.Inputs = tc.inputs
			stage.Retries = 0
			l.submit("j", stage)
			l.report("j", "s", wire.TaskResult{Error: string(tc.cause), Cause: tc.cause})
			if got := l.viewJob("j").Retryable; got != tc.want {
				t.Errorf("retryable = %t, want %t", got, tc.want)
			}
			for _, item := range explain.Attention(l.s.Read(), nil, 0) {
				if item.Retryable != tc.want {
					t.Errorf("retryable in the overview = %t, want %t", item.Retryable, tc.want)
				}
			}
		})
	}
}

func TestJobView_StoppedJobIsRetryableUnlessItIsABenchmark(t *testing.T) {
	t.Parallel()
	l := registryAt(t, featurelevel.Benchmarks)
	for role, want := range map[wire.RunRole]bool{wire.RegularRun: true, wire.Benchmark: false} {
		id := string(role)
		l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: id, Name: id, Role: role}, Stages: []wire.Stage{batch("s")}})
		l.must(wire.CmdStopJob, wire.StopJob{Job: id})
		if got := l.viewJob(id).Retryable; got != want {
			t.Errorf("%s: retryable = %t, want %t", role, got, want)
		}
	}
	if got := l.ids(state.JobFilter{OmitBenchmarks: true}); got != "regular" {
		t.Errorf("jobs without benchmarks = %q, want only the regular run", got)
	}
}

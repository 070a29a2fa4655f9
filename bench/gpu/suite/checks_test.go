package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/bench"
	"cohort/coordinator/jobfile"
)

// fakeCohort returns a plan whose cohort binary prints the given value as JSON, and a shell to run it in.
func fakeCohort(t *testing.T, output any) (plan, shell) {
	t.Helper()
	text, err := json.Marshal(output)
	if err != nil {
		t.Fatal(err)
	}
	s := shell{dir: t.TempDir(), log: io.Discard}
	// The first argument of every benchmark is "bench", which the shell takes for the name of a script.
	if err := os.WriteFile(filepath.Join(s.dir, "bench"), []byte("echo '"+string(text)+"'\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return plan{cohort: "/bin/sh"}, s
}

func TestPipelineCheck_JudgesTheDeviceAndTheWeights(t *testing.T) {
	for _, test := range []struct {
		name      string
		device    device
		outcome   bench.JobOutcome
		wantError bool
	}{
		{"the same weights", onGPU, bench.JobOutcome{Weights: "aa", GPUStages: []string{"train"}}, false},
		{"other weights", onGPU, bench.JobOutcome{Weights: "bb", GPUStages: []string{"train"}}, true},
		{"no GPU", onShare, bench.JobOutcome{Weights: "aa"}, true},
		{"the default is reused", onCPU, bench.JobOutcome{Weights: "not run"}, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			p, s := fakeCohort(t, bench.JobReport{Cohort: &bench.JobResult{JobOutcome: test.outcome}})
			w := pipeline{kind: rekt, students: 50, device: test.device}
			earlier := results{{Name: "jobs/default", Status: passed, Workload: w.workload(), Weights: "aa", Pipeline: &pipelineReport{}}}
			err := p.pipelineCheck("jobs", w).run(t.Context(), s, earlier, &result{})
			if got := err != nil; got != test.wantError {
				t.Errorf("error = %v, want an error: %v", err, test.wantError)
			}
		})
	}
}

func TestRunPipeline_DecodesTheBenchmarksReport(t *testing.T) {
	p, s := fakeCohort(t, bench.JobReport{Cohort: &bench.JobResult{
		Metrics: map[string]bench.Spread{bench.JobTotal: {Median: 4}, bench.JobCPU: {Median: 9}, bench.StageWall("train"): {Median: 2}},
		Answers: 100, Weights: "aa", TestAUC: 0.75, Epochs: 3, Stages: []string{"shard", "train"}, GPUStages: []string{"train"}, TrainStarted: 7,
	}})
	got, err := p.runPipeline(t.Context(), s, pipeline{device: onGPU})
	if err != nil {
		t.Fatal(err)
	}
	want := &pipelineReport{
		Metrics: map[string]spread{"total-s": {4}, "cpu-s": {9}, "train-s": {2}},
		Answers: 100, Weights: "aa", TestAUC: 0.75, Epochs: 3, Stages: []string{"shard", "train"}, GPUStages: []string{"train"}, TrainStarted: 7,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("report (-want +got):\n%s", diff)
	}
}

func TestStepCheck_FailsIfAVariantTrainsOtherWeights(t *testing.T) {
	run := func(variant, weights string, earlier results) (result, error) {
		p, s := fakeCohort(t, bench.StepReport{Answers: 10, MeanSeconds: 2, MedianSeconds: 1, Weights: weights})
		r := result{Status: passed}
		err := p.stepCheck(partSpeed, stepLoad{dkt, fp32, 64, 1, variant}).run(t.Context(), s, earlier, &r)
		return r, err
	}
	usual, err := run("", "aa", nil)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(&stepReport{Answers: 10, MeanSeconds: 2, MedianSeconds: 1, Weights: "aa"}, usual.Step); diff != "" {
		t.Errorf("report (-want +got):\n%s", diff)
	}
	if _, err := run(variantSteps, "aa", results{usual}); err != nil {
		t.Errorf("with the same weights, error = %v, want nil", err)
	}
	if _, err := run(variantSteps, "bb", results{usual}); err == nil {
		t.Error("with other weights, error = nil, want an error")
	}
}

// A rehearsal replaces the searches with a tiny one, so only this test meets them before a real GPU does.
func TestSearchOverride_IsAValidSearch(t *testing.T) {
	for _, kind := range []string{dkt, rekt} {
		job := "{name: bench, kind: pipeline, data: {events: log.csv}, model: {kind: " + kind + "}}"
		spec, err := jobfile.ParseSpec("job.yaml", []byte(job), plan{}.searchOverride(kind))
		if err != nil {
			t.Fatalf("the search job of %s does not parse: %v", kind, err)
		}
		if got := spec.Tune.Trials; got != 12 {
			t.Errorf("%s: tune.trials = %d, want 12", kind, got)
		}
	}
}

func TestReadTrace_SkipsTheWorkersCheck(t *testing.T) {
	s := shell{dir: t.TempDir(), log: io.Discard}
	const lines = `{"started_unix_ms": 100, "steps": 9}
{"started_unix_ms": 210, "steps": 0}
{"started_unix_ms": 220, "steps": 40}
`
	if err := os.WriteFile(tracePath(s), []byte(lines), 0o600); err != nil {
		t.Fatal(err)
	}
	trace, err := readTrace(s, 200)
	if err != nil {
		t.Fatal(err)
	}
	if trace.Steps != 40 {
		t.Errorf("steps = %d, want 40", trace.Steps)
	}
	if _, err := readTrace(s, 300); err == nil {
		t.Error("without a task's trace, error = nil, want an error")
	}
}

func TestJudgeFirstGPU_TellsAMissingGPUFromAWrongOne(t *testing.T) {
	const name = "NVIDIA H200, 139 GiB, compute capability 9.0"
	r := result{Machine: &machine{}}
	err := judgeFirstGPU([]finding{{"cpu", "ok", ""}, {"gpu 0", "bad", name + ": the weights differ"}}, &r)
	if err == nil || errors.Is(err, errNoGPU) {
		t.Errorf("for a wrong GPU, error = %v, want an error that lets the run continue", err)
	}
	if diff := cmp.Diff(&machine{GPU: name, Capability: 9}, r.Machine); diff != "" {
		t.Errorf("machine (-want +got):\n%s", diff)
	}
	if err := judgeFirstGPU([]finding{{"gpu", "warn", "no driver"}}, &r); !errors.Is(err, errNoGPU) {
		t.Errorf("without a driver, error = %v, want %v", err, errNoGPU)
	}
}

func TestRequiring_SkipsACheckOnlyOnAnOlderGPU(t *testing.T) {
	c := check{run: func(context.Context, shell, results, *result) error { return nil }}.requiring(ampere)
	for capability, want := range map[float64]bool{0: false, 7.5: true, 8: false} {
		err := c.run(t.Context(), shell{}, results{{Name: nameDoctor, Machine: &machine{Capability: capability}}}, &result{})
		if _, got := errors.AsType[skipError](err); got != want {
			t.Errorf("capability %v: skipped = %v, want %v", capability, got, want)
		}
	}
}

func TestJudgeTests_PassesOnlyIfTestsRanAndNothingFailed(t *testing.T) {
	exit := errors.New("exit status 1")
	for _, test := range []struct {
		name, output string
		runErr       error
		wantError    bool
	}{
		{"passed", "--- PASS: TestA (1s)\n--- SKIP: TestB (0s)\n", nil, false},
		{"failed", "--- PASS: TestA (1s)\n--- FAIL: TestB (0s)\n", exit, true},
		{"the sanitizer failed", "--- PASS: TestA (1s)\n", exit, true},
		{"all skipped", "--- SKIP: TestA (0s)\nPASS\n", nil, true},
	} {
		_, err := judgeTests(test.output, test.runErr)
		if got := err != nil; got != test.wantError {
			t.Errorf("%s: error = %v, want an error: %v", test.name, err, test.wantError)
		}
	}
}

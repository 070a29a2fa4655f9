package bench

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestFinishedJob_BreaksDownTotalTime(t *testing.T) {
	var job finishedJob
	err := json.Unmarshal([]byte(`{"result": {"train_answers": 600, "answers_per_second": 200}, "stages": [
		{"name": "import", "started_ms": 1000, "ended_ms": 2000}, {"name": "shard", "started_ms": 2100, "ended_ms": 3000},
		{"name": "train", "started_ms": 3500, "ended_ms": 7500}, {"name": "test", "started_ms": 7500, "ended_ms": 15500}]}`), &job)
	if err != nil {
		t.Fatal(err)
	}
	got, err := job.metrics(15*time.Second, 20*time.Second, []memorySample{{2990, 70}, {3010, 80}, {3030, 90}, {15600, 300}})
	want := []Metric{
		{"ns/op", 15e9},
		{JobWaiting, 1},
		{JobImport, 2},
		{JobTrain, 4},
		{JobTest, 8},
		{JobTotal, 15},
		{JobCPU, 20},
		{JobSteps, 3},
		{JobImportMemory, 80},
		{JobMemory, 300},
	}
	if d := cmp.Diff(want, got); err != nil || d != "" {
		t.Errorf("error %v; %s", err, d)
	}
	delete(job.Result, "answers_per_second")
	got, err = job.metrics(15*time.Second, 20*time.Second, nil)
	if d := cmp.Diff(want[:7], got); err != nil || d != "" {
		t.Errorf("without a rate and memory samples: error %v; %s", err, d)
	}
	job.Stages = job.Stages[:3]
	if _, err := job.metrics(time.Second, time.Second, nil); err == nil {
		t.Error("got no error for a job without a test stage")
	}
}

func TestJobReport_ComparesMedians(t *testing.T) {
	result := func(s samples) *JobResult { return &JobResult{Metrics: s.spreads()} }
	r := JobReport{
		Cohort:   result(samples{JobImport: {2, 90, 1}, JobWaiting: {0}, JobSteps: {1}}),
		Compared: result(samples{JobImport: {6, 5, 7}, JobWaiting: {1}}),
		DuckDB:   result(samples{JobImport: {4, 10, 8}}),
	}
	r.setRatios()
	if d := cmp.Diff(map[string]float64{JobImport: 3}, r.Ratios); d != "" || r.TimesDuckDB != 0.5 {
		t.Errorf("got %v times DuckDB, want 0.5; %s", r.TimesDuckDB, d)
	}
}

func TestExplainExit_KeepsTheMessageOfATraceback(t *testing.T) {
	const stderr = "Traceback (most recent call last):\n  File \"<string>\", line 14\nModuleNotFoundError: duckdb\n\n"
	if got, want := explainExit(errors.New("exit status 1"), stderr).Error(), "ModuleNotFoundError: duckdb (exit status 1)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

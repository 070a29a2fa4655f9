package systemtest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"cohort/bench/sizing"
	"cohort/cli/docs"
	"cohort/coordinator/wire"
	"cohort/dkt/simulate"
)

// benchmarkedFile writes a scheduled pipeline that would deploy its model.
func benchmarkedFile(t *testing.T) string {
	t.Helper()
	events := simulated(t, simulate.Config{Students: 60, Skills: 5, Answers: 12, Seed: 3})
	data := fmt.Sprintf("data: {events: %q, window: 6}", events)
	schedule := fmt.Sprintf("schedule: {cron: 0 %d * * 1}", distantHour)
	text := pipelineOf(data, "register: {model: dkt, promote: true}", openGates, "deploy: {replicas: 1}", schedule)
	return write(t, "retrain.yaml", strings.Replace(text, "name: weekly", "name: retrain", 1))
}

func TestBenchCluster_ReportsTimesOfItsJobsAndLeavesOnlyJobs(t *testing.T) {
	t.Parallel()
	env := []string{"COHORT_ADDR=" + startCluster(t, 2).URL()}
	file := benchmarkedFile(t)
	o := cohort(t, "", env, "bench", "cluster", file, "--epochs", "1", "-o", "json")
	var r sizing.Report
	if err := json.Unmarshal([]byte(o.out), &r); err != nil || len(r.Runs) != 2 {
		t.Fatalf("got %+v, want a report with two runs", o)
	}
	if !r.EqualWeights {
		t.Errorf("runs = %+v, want equal weights", r.Runs)
	}
	for _, run := range r.Runs {
		expectStagesOfJob(t, run, final(t, cohort(t, "", env, "job", "status", run.Job, "-o", "json")))
	}
	for _, list := range []string{"model", "schedule", "feature", "alert"} {
		if got := cohort(t, "", env, list, "list", "-q"); got.code != 0 || got.out != "" {
			t.Errorf("%s list: got %+v, want an empty list", list, got)
		}
	}
	if plan := cohort(t, "", env, "job", "plan", file); plan.code != 1 || strings.Contains(plan.out, wire.BenchmarkSuffix) {
		t.Errorf("got the plan %+v, want a plan that takes nothing from the benchmark", plan)
	}
}

func expectStagesOfJob(t *testing.T, run sizing.Run, j wire.JobView) {
	t.Helper()
	if want := string(j.Result["weights_sha256"]); strconv.Quote(run.Weights) != want {
		t.Errorf("%s: weights = %s, want %s as in the job", run.Size, run.Weights, want)
	}
	timed := j.Stages[1:]
	if len(run.Stages) != len(timed) {
		t.Fatalf("%s: stages = %+v, want %d", run.Size, run.Stages, len(timed))
	}
	for k, s := range timed {
		if got, want := run.Stages[k].MS, s.Ended-s.Started; got != want {
			t.Errorf("%s: stage %s took %d ms, want %d as in the job", run.Size, s.Name, got, want)
		}
		if run.Stages[k].PeakBytes == 0 {
			t.Errorf("%s: stage %s has no peak memory", run.Size, s.Name)
		}
	}
}

func TestBenchCluster_NamesWrongInput(t *testing.T) {
	t.Parallel()
	const pipeline = "name: p\nkind: pipeline\nsource: {kind: attempts}\n"
	for want, args := range map[string][]string{
		"--epochs":      {"--epochs", "0"},
		"--workers":     {"--workers", "1,many"},
		"kind features": {"--set", "kind=features"},
	} {
		_, addr := newFake(t, nil)
		o := cohort(t, pipeline, nil, slices.Concat([]string{"bench", "cluster", "-", "--addr", addr}, args)...)
		if o.code != 2 || !strings.Contains(o.err, want) {
			t.Errorf("%v: got %+v, want a usage error with %q", args, o, want)
		}
	}
}

func TestManual_SizingGuideLeadsToNumberOfWorkers(t *testing.T) {
	long(t)
	t.Parallel()
	env := []string{"COHORT_ADDR=" + startCluster(t, 4).URL()}
	file := benchmarkedFile(t)
	pages := docs.Pages()
	guide := pages[slices.IndexFunc(pages, func(p docs.Page) bool { return p.Name == "sizing" })]
	var output strings.Builder
	for _, line := range examplesOf(guide.Text) {
		words := strings.Fields(strings.Replace(line, "retrain.yaml", file, 1))
		o := cohort(t, "", env, words[1:]...)
		if o.code != 0 {
			t.Errorf("%s: got %+v, want success", line, o)
		}
		output.WriteString(o.out)
	}
	for _, want := range []string{"4 WORKERS", "the same weights", "\nUse ", "limits that run", "CPU  ", "~ marks an estimate"} {
		if !strings.Contains(output.String(), want) {
			t.Errorf("the output lacks %q:\n%s", want, &output)
		}
	}
}

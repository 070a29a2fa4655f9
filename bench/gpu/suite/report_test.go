package main

import (
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/kernels/cuda"
)

// inventedResults has a result of each kind. Its figures were not measured.
func inventedResults() results {
	job := func(train, total float64, gpuStages ...string) *pipelineReport {
		return &pipelineReport{
			Metrics: map[string]spread{"shard-s": {0.5}, "train-s": {train}, "outside-s": {0.25}, "total-s": {total}, "cpu-s": {20}},
			Answers: 2_500_000, Weights: "0123456789abcdef", TestAUC: 0.8, Epochs: 5,
			Stages: []string{"shard", "train"}, GPUStages: gpuStages, TrainStarted: 1000,
		}
	}
	trace := &cuda.Trace{Started: 1100, FirstStep: 1600, Steps: 1000, GapSeconds: 0.1, HostSeconds: 0.2, Kernels: []cuda.KernelTime{
		{Name: "forward", Launches: 2000, Seconds: 1.5, MedianSeconds: 0.0007},
		{Name: "copy to the host", Launches: 1000, Seconds: 0.2, MedianSeconds: 0.0002},
	}}
	return results{
		{Name: nameDoctor, Status: passed, Seconds: 12, Machine: &machine{GPU: "a GPU", CPU: "a CPU", Version: "1.0.0"}},
		{Name: "hashes/rekt", Status: failed, Seconds: 60, Detail: "two\nlines | a bar"},
		{Name: "speed/dkt/fp32/64", Status: passed, Step: &stepReport{Answers: 12_800, MeanSeconds: 0.002, MedianSeconds: 0.0019}},
		{Name: "peers/dkt", Status: passed, Races: []race{
			{Event: "step", Batch: 64, Precision: fp32, Peer: "torch-fp32", PeerMS: spread{8}, CohortMS: spread{2}, Ratio: spread{4}},
			{
				Event: "step", Batch: 64, Precision: fp32, Peer: "torch-tf32", Fastest: true,
				PeerMS: spread{3}, CohortMS: spread{2}, Ratio: spread{1.5},
			},
		}},
		{Name: "profile/train/dkt", Status: passed, Pipeline: job(2.5, 4, "train"), Trace: trace},
		{Name: "jobs/rekt/2.5m/default", Status: passed, Pipeline: job(5, 7)},
		{Name: "jobs/rekt/2.5m/gpu", Status: passed, Pipeline: job(2, 4, "train")},
		{Name: "search/dkt/default", Status: passed, Pipeline: job(1, 5, "train")},
		{Name: "search/dkt/cpu", Status: passed, Pipeline: job(4, 30)},
		{Name: "random/dkt", Status: notRun},
	}
}

func TestReport_MatchesTheGoldenFile(t *testing.T) {
	const golden = "testdata/report.golden"
	got := formatReport(inventedResults(), []string{"These figures are invented."})
	if os.Getenv("COHORT_UPDATE") != "" {
		if err := os.WriteFile(golden, []byte(got), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("report (-want +got); COHORT_UPDATE=1 rewrites the file:\n%s", diff)
	}
}

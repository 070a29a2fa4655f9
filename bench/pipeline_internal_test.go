package bench

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"cohort/coordinator/jobfile"
)

func TestPipelineRun_DividesTimeAmongOverlappingStages(t *testing.T) {
	run := pipelineRun{
		job: finishedJob{Stages: []finishedStage{
			{Name: "train", Started: 3000, Ended: 6000},
			{Name: "features", Started: 2000, Ended: 4000},
			{Name: "skipped"},
		}},
		cores: 2, total: 6 * time.Second, clientCPU: time.Second, clusterCPU: 11 * time.Second,
		cpu:   []cpuSample{{1000, 3}, {3000, 5}, {5000, 9}, {7000, 11}},
		peaks: []memorySample{{1000, 50}, {7000, 300}},
	}
	wall := []Metric{{"ns/op", 6e9}, {"train-s", 3}, {"features-s", 2}, {"outside-s", 2}}
	want := append(wall, []Metric{
		{"train-cpu-s", 4},
		{"features-cpu-s", 2},
		{"outside-cpu-s", 3},
		{JobTotal, 6},
		{JobCPU, 9},
		{PipelineBusy, 75},
		{JobMemory, 300},
	}...)
	if d := cmp.Diff(want, run.metrics(), cmpopts.EquateApprox(1e-9, 0)); d != "" {
		t.Error(d)
	}
	run.cpu = nil
	run.peaks = nil
	want = append(wall, Metric{JobTotal, 6}, Metric{JobCPU, 12}, Metric{PipelineBusy, 100})
	if d := cmp.Diff(want, run.metrics()); d != "" {
		t.Errorf("without samples: %s", d)
	}
}

func TestJobReport_PairsTheRounds(t *testing.T) {
	result := func(s samples) *JobResult { return &JobResult{Metrics: s.spreads()} }
	r := JobReport{
		Cohort:   result(samples{JobTotal: {1, 2, 4}, "zero-s": {1, 0, 1}, "new-s": {1, 1, 1}}),
		Compared: result(samples{JobTotal: {3, 8, 4}, "zero-s": {1, 1, 1}}),
	}
	r.setPairedRatios()
	want := map[string]Spread{JobTotal: {Median: 3, Min: 1, Max: 4, Samples: []float64{3, 4, 1}}}
	if d := cmp.Diff(want, r.PairedRatios); d != "" {
		t.Error(d)
	}
}

func TestRequestPrediction_FailsIfNoModelIsServing(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "no deployment", http.StatusNotFound)
	}))
	defer server.Close()
	if err := requestPrediction(t.Context(), server.URL); err == nil || !strings.Contains(err.Error(), "no deployment") {
		t.Errorf("got %v, want the server's error", err)
	}
}

func TestPipelineBenchmark_WritesJobFile(t *testing.T) {
	for workers, want := range map[int]jobfile.Workers{0: {Min: 1, Max: 1}, 3: {Min: 3, Max: 3}} {
		b := PipelineBenchmark{TrainWorkers: workers}
		b.Mapping = &Mapping{DataSection: "data: {events: /log.csv, columns: {student: pupil}}\n"}
		spec, err := jobfile.ParseSpec("job.yaml", b.jobFile())
		if err != nil {
			t.Fatal(err)
		}
		if got := spec.Train.Workers; got != want {
			t.Errorf("train.workers = %+v, want %+v", got, want)
		}
		if got := spec.Data.Columns.Student; got != "pupil" {
			t.Errorf("student column = %q, want pupil", got)
		}
		if got := spec.Validate.Completeness; got != 0 {
			t.Errorf("validate.completeness = %v, want 0", got)
		}
	}
}

func TestPipelineBenchmark_TrainsTheGivenKind(t *testing.T) {
	for kind, want := range map[string]string{"": jobfile.ReKT, jobfile.ReKT: jobfile.ReKT, jobfile.DKT: jobfile.DKT} {
		b := PipelineBenchmark{Kind: kind}
		b.Mapping = &Mapping{DataSection: "data: {events: /log.csv}\n"}
		spec, err := jobfile.ParseSpec("job.yaml", b.jobFile())
		if err != nil {
			t.Fatal(err)
		}
		got := spec.Model.Kind
		if got == "" { // a parsed job file omits the default kind
			got = jobfile.DKT
		}
		if got != want {
			t.Errorf("kind %q: model.kind = %q, want %q", kind, got, want)
		}
	}
}

func TestPipelineBenchmark_DeploysAWeakModel(t *testing.T) {
	var b PipelineBenchmark
	b.Mapping = &Mapping{DataSection: "data: {events: /log.csv}\n"}
	spec, err := jobfile.ParseSpec("job.yaml", b.jobFile())
	if err != nil {
		t.Fatal(err)
	}
	if g := spec.Gates; g.AUC != 0 || g.Accuracy != 0 || g.Improvement != 0 {
		t.Errorf("gates = %+v, want no threshold for the AUC, the accuracy or the improvement", g)
	}
}

func TestFinishedStage_CountsDistinctWorkers(t *testing.T) {
	s := finishedStage{TaskList: []finishedTask{{Node: "a"}, {Node: "b"}, {Node: "a"}, {}}}
	if got := s.workers(); got != 2 {
		t.Errorf("workers = %d, want 2", got)
	}
}

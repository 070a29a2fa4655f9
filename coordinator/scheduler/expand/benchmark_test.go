package expand_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/wire"
)

// productionFile has every key by which a job changes production, or uses more workers than train.workers.
const productionFile = `name: p
kind: pipeline
priority: 50
fresh: true
schedule: {cron: "0 3 * * 1", min_new: 0.1}
source: {kind: attempts}
model: {kind: rekt}
train: {workers: {min: 4, max: 8}, length: auto}
tune: {trials: 3, space: {train.lr: {low: 0.001, high: 0.01}}}
cross_validate: {folds: 2}
gates: {auc: 0.6}
register: {model: m, promote: true, starter: true, keep: 2}
deploy: {replicas: 1}
score: {format: csv}
stages: [{name: notify, kind: exec, exec: {command: [true]}}]
`

func expandBenchmark(t *testing.T, q wire.BenchmarkRequest) (jobfile.Spec, []wire.Stage) {
	t.Helper()
	q.Spec = productionFile
	text, err := expand.BenchmarkFile(q)
	if err != nil {
		t.Fatal(err)
	}
	s, err := expand.Submit(text, expand.Run{Level: wire.FeatureLevel})
	if err != nil {
		t.Fatal(err)
	}
	stages, err := expand.BenchmarkStages(s.Stages, q)
	if err != nil {
		t.Fatal(err)
	}
	return s.Spec, stages
}

func TestBenchmarkStages_AreUncachedAndConfined(t *testing.T) {
	for name, c := range map[string]struct {
		request wire.BenchmarkRequest
		want    map[string]int // WorkerLimit by stage
	}{
		"reading": {want: map[string]int{"extract": 0}},
		"two workers": {
			request: wire.BenchmarkRequest{Input: "read", Workers: 2},
			want:    map[string]int{"extract": 0, "validate": 2, "features": 2, "shard": 2, "train": 2, "baseline": 2, "evaluate": 2},
		},
		"one GPU": {
			request: wire.BenchmarkRequest{Input: "read", Workers: 1, GPU: "1"},
			want:    map[string]int{"extract": 0, "validate": 1, "features": 1, "shard": 1, "train": 0, "baseline": 1, "evaluate": 1},
		},
	} {
		t.Run(name, func(t *testing.T) {
			_, stages := expandBenchmark(t, c.request)
			got := map[string]int{}
			for _, s := range stages {
				got[s.Name] = s.WorkerLimit
				caching := wire.Stage{Version: s.Version, Line: s.Line, Fresh: s.Fresh, TrainingSkip: s.TrainingSkip}
				if diff := cmp.Diff(wire.Stage{}, caching); diff != "" {
					t.Errorf("caching of stage %s (-want +got):\n%s", s.Name, diff)
				}
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("stages (-want +got):\n%s", diff)
			}
		})
	}
}

func TestBenchmarkFile_SetsPriorityWorkersAndEpochs(t *testing.T) {
	spec, _ := expandBenchmark(t, wire.BenchmarkRequest{Workers: 2, Epochs: 3})
	if spec.Priority != -100 {
		t.Errorf("priority = %d, want -100", spec.Priority)
	}
	if want := (jobfile.Workers{Min: 1, Max: 2, Grow: jobfile.GrowAlways}); spec.Train.Workers != want {
		t.Errorf("workers = %+v, want %+v", spec.Train.Workers, want)
	}
	if got := spec.Train.MaxEpochs(); got != 3 {
		t.Errorf("epochs = %d, want 3", got)
	}
}

func TestBenchmarkFile_RejectsJobThatDoesNotTrain(t *testing.T) {
	_, err := expand.BenchmarkFile(wire.BenchmarkRequest{Spec: "name: p\nkind: features\nsource: {kind: attempts}\n"})
	if err == nil || !strings.Contains(err.Error(), "kind is features") {
		t.Errorf("error = %v, want an error that names the kind", err)
	}
}

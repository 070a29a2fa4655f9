package expand_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

const scriptModel = `model: {kind: script, predictions: fit/p.csv}
stages: [{name: fit, kind: exec, exec: {command: [fit], inputs: [{name: a.csv, from: validate/answers}], outputs: [p.csv]}}]
`

func scriptFile(events string) string {
	return "name: p\nkind: pipeline\ndata: {events: '" + events + strings.Repeat("a", 64) + "'}\n" + scriptModel
}

// submitByName returns the stages of a job file by name, and the dependencies of each.
func submitByName(t *testing.T, file string) (stages map[string]wire.Stage, after map[string]string) {
	t.Helper()
	submission, err := expand.Submit(file, expand.Run{Level: featurelevel.Newest})
	if err != nil {
		t.Fatal(err)
	}
	stages = map[string]wire.Stage{}
	after = map[string]string{}
	for _, s := range submission.Stages {
		stages[s.Name] = s
		after[s.Name] = strings.Join(s.After, " ")
	}
	return stages, after
}

func TestScriptModel_ReplacesTheTrainStage(t *testing.T) {
	file := scriptFile("sha256:")
	stages, after := submitByName(t, file)
	want := map[string]string{
		"extract": "", "validate": "extract", "features": "validate", "shard": "validate", "fit": "validate", "evaluate": "shard fit",
	}
	if diff := cmp.Diff(want, after); diff != "" {
		t.Errorf("dependencies (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(map[string]string{"shards": "shard/shards", "predicted": "fit/p.csv"}, stages["evaluate"].Inputs); diff != "" {
		t.Errorf("inputs of evaluate (-want +got):\n%s", diff)
	}
	if rule := stages["validate"].TrainingSkip; rule != nil {
		t.Errorf("the run may skip %v, want it to test its script every time", rule.Stages)
	}

	rekt, _ := submitByName(t, strings.Replace(file, scriptModel, "model: {kind: rekt}", 1))
	for _, name := range []string{"extract", "shard"} {
		if diff := cmp.Diff(rekt[name], stages[name]); diff != "" {
			t.Errorf("stage %s (-rekt +script):\n%s", name, diff)
		}
	}
}

func TestScriptModel_ReadsAStoredDataset(t *testing.T) {
	stages, after := submitByName(t, scriptFile("dataset:"))
	if diff := cmp.Diff(map[string]string{"features": "", "shard": "", "fit": "", "evaluate": "shard fit"}, after); diff != "" {
		t.Errorf("dependencies (-want +got):\n%s", diff)
	}
	for _, in := range [][2]string{{"features", "dataset"}, {"shard", "dataset"}, {"fit", "a.csv"}, {"fit", wire.DatasetInput}} {
		if got, want := stages[in[0]].Inputs[in[1]], strings.Repeat("a", 64); got != want {
			t.Errorf("input %s of stage %s = %q, want the dataset", in[1], in[0], got)
		}
	}
}

func TestBenchmarkFile_RejectsAScript(t *testing.T) {
	_, err := expand.BenchmarkFile(wire.BenchmarkRequest{Spec: scriptFile("sha256:")})
	if err == nil || !strings.Contains(err.Error(), "built-in") {
		t.Errorf("got %v, want an error about built-in models", err)
	}
}

package expand_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func trainSpec() jobfile.Spec {
	return jobfile.Spec{
		Name: "n", Kind: "train", Mask: jobfile.MaskSpec{Key: "env:K"},
		Data:  jobfile.DataSpec{Events: "sha256:e", EventsName: "e.csv", MultiSkill: "combine", Window: 200, Shards: 16},
		Split: jobfile.SplitSpec{File: "sha256:f", FileName: "f.csv", Student: "user", Column: "fold", Test: 1, Valid: 2},
		Train: jobfile.TrainSpec{Workers: jobfile.UpTo(3)},
	}
}

func TestExpand_TrainJobHasFourStages(t *testing.T) {
	stages, err := expand.Stages(trainSpec(), expand.Run{Level: wire.FeatureLevel})
	if err != nil {
		t.Fatal(err)
	}
	type row struct {
		name  string
		run   jobfile.RunKind
		tasks int
		in    map[string]string
	}
	want := []row{
		{"import", jobfile.Batch, 1, map[string]string{"events": "e", "folds": "f"}},
		{"shard", jobfile.Batch, 1, map[string]string{"dataset": "import/dataset"}},
		{"train", jobfile.Elastic, 3, map[string]string{"shards": "shard/shards", "folds": "import/folds"}},
		{"test", jobfile.Batch, 1, map[string]string{"shards": "shard/shards", "folds": "import/folds", "weights": "train/weights"}},
	}
	var got []row
	for k, s := range stages {
		got = append(got, row{s.Name, s.Run, s.Tasks, s.Inputs})
		if k > 0 && (len(s.After) != 1 || s.After[0] != stages[k-1].Name) {
			t.Errorf("stage %s comes after %v", s.Name, s.After)
		}
	}
	if d := cmp.Diff(want, got, cmp.AllowUnexported(row{})); d != "" {
		t.Error(d)
	}
	var in wire.ImportSettings
	if err := json.Unmarshal(stages[0].Settings, &in); err != nil || in.MaskKey != "env:K" || in.File != "e.csv" || in.FoldColumn != "fold" {
		t.Errorf("import settings %+v, %v", in, err)
	}
}

// If model.inputs is set, the shards depend on the split, because such inputs are computed from the training students.
func TestExpand_ShardsDependOnSplitIfModelHasExtraInputs(t *testing.T) {
	for _, kind := range []string{"train", "pipeline"} {
		for _, inputs := range [][]string{nil, {"difficulty"}} {
			spec := trainSpec()
			spec.Kind, spec.Model.Inputs = kind, inputs
			stages, err := expand.Stages(spec, expand.Run{Level: wire.FeatureLevel})
			if err != nil {
				t.Fatal(err)
			}
			at := slices.IndexFunc(stages, func(s wire.Stage) bool { return s.Name == "shard" })
			var s wire.ShardSettings
			if err := json.Unmarshal(stages[at].Settings, &s); err != nil {
				t.Fatal(err)
			}
			_, folds := stages[at].Inputs["folds"]
			if want := inputs != nil; (s.Split != nil) != want || folds != want || len(s.Inputs) != len(inputs) ||
				(want && s.Split.Test != spec.Split.Test) {
				t.Errorf("%s, inputs %v: settings %s of %v", kind, inputs, stages[at].Settings, stages[at].Inputs)
			}
		}
	}
}

func TestExpand_SkipsImportForStoredDataset(t *testing.T) {
	spec := trainSpec()
	spec.Data.Events, spec.Split = "dataset:d", jobfile.SplitSpec{Test: 0.2, Valid: 0.2}
	stages, err := expand.Stages(spec, expand.Run{Level: wire.FeatureLevel})
	if err != nil {
		t.Fatal(err)
	}
	if len(stages) != 3 || stages[0].Inputs["dataset"] != "d" || len(stages[0].After) != 0 {
		t.Errorf("stages %+v", stages)
	}
	spec.Split.File = "sha256:f"
	if _, err := expand.Stages(spec, expand.Run{Level: wire.FeatureLevel}); err == nil {
		t.Error("a fold file with a stored dataset was taken")
	}
	spec.Kind = "import"
	if stages, err := expand.Stages(spec, expand.Run{Level: wire.FeatureLevel}); err != nil || len(stages) != 1 {
		t.Errorf("import: %v, %v", stages, err)
	}
}

func TestExpand_RejectsInvalidGraphs(t *testing.T) {
	node := func(name string, after ...string) jobfile.GraphNode {
		return jobfile.GraphNode{Name: name, Kind: stagekind.Noop, After: after}
	}
	for want, nodes := range map[string][]jobfile.GraphNode{
		"twice":       {node("a"), node("a")},
		"not a stage": {node("a", "b")},
		"cycle":       {node("x"), node("a", "b"), node("b", "a")},
		"empty":       {},
	} {
		_, err := expand.Stages(jobfile.Spec{Kind: "graph", Stages: nodes}, expand.Run{Level: wire.FeatureLevel})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got error %v, want %q", err, want)
		}
	}
	if _, err := expand.Stages(jobfile.Spec{Kind: "poem"}, expand.Run{Level: wire.FeatureLevel}); err == nil {
		t.Error("an unknown kind was taken")
	}
}

// Until an upgrade is finished, a job's stages have the versions of the previous release.
func TestExpand_ChoosesStageVersionsByFeatureLevel(t *testing.T) {
	spec, err := jobfile.ParseSpec("job", []byte("name: p\nkind: pipeline\ndata: {events: sha256:"+strings.Repeat("a", 64)+"}\n"))
	if err != nil {
		t.Fatal(err)
	}
	for level := featurelevel.Oldest; level <= wire.FeatureLevel; level++ {
		stages, err := expand.Stages(spec, expand.Run{Level: level})
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range stages {
			want := 0
			if stagekind.Of(s.Kind).Reusable {
				want = stagekind.VersionAt(s.Kind, level)
			}
			if s.Version != want {
				t.Errorf("level %d: stage %s has version %d, want %d", level, s.Name, s.Version, want)
			}
		}
	}
}

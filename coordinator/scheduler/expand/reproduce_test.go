package expand_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/wire"
)

// Reproducing a model reruns its original stages without cached results. Training uses the settings in the manifest,
// which may come from a hyperparameter search.
func TestReproduce_RerunsStagesWithManifestSettingsAndNoCache(t *testing.T) {
	spec, err := jobfile.ParseSpec("job.yaml", []byte("name: weekly\nkind: pipeline\nsource: {kind: lake, to: run, lake: {url: /lake}}\nregister: {model: dkt}\ntrain: {workers: 3}\n"))
	if err != nil {
		t.Fatal(err)
	}
	m := wire.ModelManifest{
		Model: "dkt", Extraction: "positions", Window: 50, Spec: spec.Model, Train: spec.Train, Split: wire.Split{Test: 0.2, Valid: 0.2, Seed: 1},
	}
	m.Spec.Hidden, m.Train.LR, m.Train.Workers = 77, 0.5, jobfile.Workers{}
	run := expand.Run{At: 5, Level: wire.FeatureLevel}
	stages, err := expand.Reproduce(spec, run, m, "manifest")
	if err != nil {
		t.Fatal(err)
	}
	schedulertest.Golden(t, "reproduce.txt", listed(stages))
	made, err := expand.Stages(spec, run)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range stages {
		if s.Version != 0 || s.Line != "" {
			t.Errorf("stage %s takes earlier results: %+v", s.Name, s)
		}
		if s.Name != "extract" && s.Name != "shard" {
			continue
		}
		k := slices.IndexFunc(made, func(o wire.Stage) bool { return o.Name == s.Name })
		if d := cmp.Diff(string(made[k].Settings), string(s.Settings)); d != "" {
			t.Errorf("%s: %s", s.Name, d)
		}
	}
}

package jobfile_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/jobfile/templates"
)

func TestFeaturePipeline_SurvivesTextWithoutWarnings(t *testing.T) {
	want, err := jobfile.ParseSpec("f", []byte(templates.Features))
	if err != nil {
		t.Fatal(err)
	}
	text, err := want.WithCurrentRules().Text()
	if err != nil {
		t.Fatal(err)
	}
	got, err := jobfile.ParseSpec("f", []byte(text))
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("error %v (-want +got):\n%s", err, diff)
	}
	for _, file := range []string{templates.Features, text} {
		if warnings := jobfile.Warnings([]byte(file), time.Unix(0, 0)); len(warnings) > 0 {
			t.Errorf("got the warnings %q, want none", warnings)
		}
	}
}

func TestFeaturePipeline_RejectsKeysThatNeedModel(t *testing.T) {
	for set, key := range map[string]string{
		"model.kind=rekt": "model", "train.epochs=2": "train", "mastered.right=0.8": "mastered", "tune.trials=2": "tune",
		"cross_validate.folds=2": "cross_validate", "gates.auc=0.7": "gates", "register.model=m": "register",
		"deploy.replicas=1": "deploy", "score.model=m": "score", "keep_history=true": "keep_history",
		"split.train_window=9d": "split.train_window", "schedule.min_new=0.1": "schedule.min_new", "schedule.max_wait=3d": "schedule.max_wait",
	} {
		_, err := jobfile.ParseSpec("f", []byte(templates.Features), set)
		if err == nil || !strings.Contains(err.Error(), key+" needs a model") || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: got %v, want one error about %s", set, err, key)
		}
	}
}

func TestPipeline_RejectsReferencesToOmittedStages(t *testing.T) {
	const stage = "\nstages: [{name: own, kind: exec, "
	const reads = stage + "exec: {command: [x], inputs: [{name: a, from: "
	for file, want := range map[string]string{
		"kind: features\nfeatures: {skip: true}":                                    "features.skip would leave",
		"kind: features" + stage + "after: [train], exec: {command: [x]}}]":         `"train" is unknown`,
		"kind: features" + reads + "train/weights}]}}]":                             "has no stage train",
		"kind: pipeline\nfeatures: {skip: true}" + reads + "features/features}]}}]": "features.skip has no stage features",
	} {
		_, err := jobfile.ParseSpec("f", []byte("name: n\nsource: {kind: attempts}\n"+file))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", file, err, want)
		}
	}
}

func TestTemplates_AllowEightWorkersInProduction(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{"pipeline": templates.Pipeline, "course": templates.Course} {
		if got := parse(t, text).Train.Workers.Max; got != 8 {
			t.Errorf("%s: maximum workers = %d, want 8", name, got)
		}
	}
}

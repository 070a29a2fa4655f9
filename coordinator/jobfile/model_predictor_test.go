package jobfile_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const predictorJob = `name: own
kind: pipeline
data: {events: events.csv}
model: {kind: script, predictor: {stage: fit, command: [serve], memory_mb: 300}}
register: {model: algebra, promote: true}
deploy: {replicas: 1}
schedule: {cron: "0 3 * * *", min_new: 0.1}
stages:
  - {name: plot, kind: exec, exec: {command: [plot], inputs: [{name: u.csv, from: features/users}]}}
  - {name: fit, kind: exec, exec: {command: [fit], inputs: [{name: t, from: prepare/t}], outputs: [m]}}
  - {name: prepare, kind: exec, exec: {command: [prepare], inputs: [{name: a.csv, from: validate/answers}], outputs: [t]}}
`

func TestPredictor_SurvivesTextAndFindsItsCommands(t *testing.T) {
	want := parse(t, predictorJob)
	text, err := want.Text()
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, parse(t, text)); diff != "" {
		t.Errorf("the stored file differs (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]int{1, 2}, want.FittingStages()); diff != "" {
		t.Errorf("fitting stages (-want +got):\n%s", diff)
	}
	if work := want.Model.WorkPerAnswer(); work != 0 {
		t.Errorf("work = %d, want it unknown", work)
	}
}

func TestPredictor_RefusesWithTheTrueReason(t *testing.T) {
	for set, want := range map[string]string{
		"score.model=m":                "only built-in models compute scores",
		"register.starter=true":        "replace the starter",
		"split.train_window=9d":        "chooses its answers itself",
		"train.epochs=2":               "its command trains the model",
		"data.multi_skill=repeat":      "must be combine",
		"model.predictions=fit/m":      "cannot be combined",
		"model.predictor.stage=none":   "must name an exec stage with outputs",
		"model.predictor.command=[]":   "must list a program",
		"model.predictor.memory_mb=-1": "0 or more",
	} {
		wantOneError(t, want, predictorJob, set)
	}
	for _, leak := range []string{"extract/answers", "features/items"} {
		wantOneError(t, "depends on test answers", strings.Replace(predictorJob, "validate/answers", leak, 1))
	}
}

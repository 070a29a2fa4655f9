package jobfile_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
)

const repetitive = `name: a
kind: train
data: {events: e.csv, columns: {student: u, item: i, skill: s, correct: c, time: t}}
model: {kind: rekt}
`

func TestParseSpec_AppliesDefaultsOfModelKind(t *testing.T) {
	t.Parallel()
	s := parse(t, repetitive)
	if diff := cmp.Diff(jobfile.ModelSpec{Kind: "rekt", Hidden: 32, Dropout: 0.3}, s.Model); diff != "" || s.Train.Schedule != "falling" || s.Train.Epochs != 6 {
		t.Errorf("%+v, %s", s.Train, diff)
	}
	if s := parse(t, repetitive+"train: {schedule: constant}\n"); s.Train.LR != 0.002 || s.Train.Batch != 64 || s.Train.Epochs != 200 || s.Train.Patience != 10 {
		t.Errorf("with a constant rate: %+v", s.Train)
	}
	text, err := s.Text()
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(s, parse(t, text)); diff != "" {
		t.Error(diff)
	}
	s = parse(t, strings.Replace(repetitive, "rekt}", "rekt, hidden: 64}\ntrain: {lr: 0.001}", 1))
	if s.Model.Hidden != 64 || s.Train.LR != 0.001 {
		t.Errorf("the file's values are %+v, lr %v", s.Model, s.Train.LR)
	}
	// Naming the kind dkt is equivalent to naming no kind.
	if diff := cmp.Diff(parse(t, small), parse(t, small+"model: {kind: dkt}\n")); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(s, parse(t, repetitive, "model.hidden=64", "train.lr=0.001")); diff != "" {
		t.Error(diff)
	}
}

func TestParseSpec_RejectsInvalidSettingsForModelKind(t *testing.T) {
	t.Parallel()
	for set, want := range map[string]string{
		"model.kind=reckt":        "did you mean rekt?",
		"model.hidden=40":         "multiple of 32",
		"model.embed=8":           "model.embed applies only to model kind dkt",
		"model.cell=lstm":         "model.cell applies only to model kind dkt",
		"train.precision=bf16":    "train.precision bf16 applies only to model kind dkt",
		"train.lazy=true":         "train.lazy applies only to model kind dkt",
		"train.batch=1400":        "exact gradient sums is 262080",
		"model.dropout=1":         "less than 1",
		"model.inputs=[elapsed]":  "model.inputs applies only to model kind dkt",
		"model.engine=graph":      "model.engine applies only to model kind dkt",
		"model.layers=2":          "model.layers applies only to model kind dkt",
		"model.hidden=thirty-two": "model.hidden",
	} {
		_, err := jobfile.ParseSpec("job.yaml", []byte(repetitive), set)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", set, err, want)
		}
	}
}

// A model's manifest may come from a newer release, and so name an unknown kind.
func TestModelKind_DoesNotFallBackForUnknownKind(t *testing.T) {
	t.Parallel()
	later := jobfile.ModelSpec{Kind: "later"}
	if why := later.Unserved(); !strings.Contains(why, `"later"`) {
		t.Errorf("it can't be served because %q", why)
	}
	if later.UsesGPU() || later.ReadsItems() {
		t.Error("it has what other kinds have")
	}
	if named, empty := (jobfile.ModelSpec{Kind: jobfile.DKT}), (jobfile.ModelSpec{}); named.Unserved() != "" || !named.UsesGPU() || !empty.UsesGPU() {
		t.Error("a model of kind dkt is not known as one")
	}
	_, err := jobfile.ParseSpec("job.yaml", []byte(repetitive), "model.kind=later", "train.gpu=1")
	if err == nil || strings.Count(err.Error(), "\n") > 0 || !strings.Contains(err.Error(), "model.kind") {
		t.Errorf("a job file that names it: %v", err)
	}
}

package runs

import (
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// settingsOfSubmitted returns the settings of a job file as a coordinator stores it, with all defaults written out.
func settingsOfSubmitted(t *testing.T, text string) Settings {
	t.Helper()
	spec, err := jobfile.ParseSpec("job.yaml", []byte("name: a\ndata: {events: e.csv}\n"+text))
	if err != nil {
		t.Fatal(err)
	}
	stored, err := spec.WithCurrentRules().Text()
	if err != nil {
		t.Fatal(err)
	}
	return SettingsOf(&wire.Job{Spec: stored}, wire.JobResult{})
}

func TestChosenKeys_OmitDerivedAndIneffectiveKeys(t *testing.T) {
	const rekt = "model: {kind: rekt}\n"
	const pipeline = "kind: pipeline\n"
	for _, c := range []struct{ file, want string }{
		{"", ""},
		{rekt, "model.kind"},
		{rekt + "train: {lr: 0.005}", "model.kind train.lr"},
		{rekt + "train: {batch: 8}", "model.kind train.batch"},
		{rekt + "train: {epochs: 6}", "model.kind train.epochs"},
		{rekt + "train: {schedule: constant}", "model.kind train.schedule"},
		{rekt + "train: {batch_scaling: fixed}", "model.kind train.batch_scaling"},
		{rekt + "train: {min_delta: 0.1, optimizer: adamw}", "model.kind"},
		{"train: {patience: 10}", "train.patience"},
		{"train: {lr: 0.002}", "train.lr"},
		{"train: {batch: 64}", "train.batch train.lr"},
		{"train: {batch_scaling: fixed}", "train.batch_scaling"},
		{"train: {patience: 500}", "train.patience"},
		{"train: {patience: 500, epochs: 3}", "train.epochs"},
		{"features: {recent: 3}", ""},
		{"split: {by: time, test: 7d}", "split.by split.test"},
		{pipeline + "register: {model: m}\ngates: {auc: 0}", "gates.auc kind register.model"},
		{pipeline + "register: {model: m, promote: true}\ndeploy: {}", "deploy.replicas kind register.model register.promote"},
		{
			pipeline + rekt + "tune: {trials: 2, space: {train.lr: {values: [0.01, 0.02]}}}",
			"kind model.kind train.lr tune.space.train.lr.values tune.trials",
		},
	} {
		got := slices.Compact(slices.Sorted(slices.Values(settingsOfSubmitted(t, c.file).chosenKeys())))
		want := strings.Fields("data.events " + c.want)
		if !slices.Equal(got, want) {
			t.Errorf("%q: keys = %v, want %v", c.file, got, want)
		}
	}
}

func TestMarkIncidental_ShowsHashesOnlyIfNamesAreAmbiguous(t *testing.T) {
	run := SettingsOf(&wire.Job{Spec: "name: a\ndata: {events: e.csv, events_name: a.csv}"}, wire.JobResult{})
	for _, c := range []struct {
		names, hashes []any
		want          string
	}{
		{names: []any{"a", "b"}, want: ""},
		{hashes: []any{"1", "2"}, want: "data.events"},
		{names: []any{"a", "b"}, hashes: []any{"1", "2"}, want: "data.events_name"},
		{names: []any{"a", None}, hashes: []any{"1", "2"}, want: "data.events data.events_name"},
		{names: []any{"a", "b", "a"}, hashes: []any{"1", "2", "3"}, want: "data.events data.events_name"},
	} {
		different := []wire.ComparedSetting{{Key: "data.events", Values: c.hashes}, {Key: "data.events_name", Values: c.names}}
		markIncidental(different, []Settings{run, {}})
		var shown []string
		for _, s := range different {
			if s.Values != nil && !s.Incidental {
				shown = append(shown, s.Key)
			}
		}
		if got := strings.Join(shown, " "); got != c.want {
			t.Errorf("names %v, hashes %v: shown = %q, want %q", c.names, c.hashes, got, c.want)
		}
	}
}

func TestMarkIncidental_ShowsTheLengthIfTheEpochsAreEqual(t *testing.T) {
	const rekt = "model: {kind: rekt}\n"
	different := []wire.ComparedSetting{{Key: "train.length", Values: []any{jobfile.LengthScaled, jobfile.LengthFixed}}}
	markIncidental(different, []Settings{settingsOfSubmitted(t, rekt), settingsOfSubmitted(t, rekt+"train: {epochs: 6}")})
	if different[0].Incidental {
		t.Error("train.length is incidental, want it to be shown")
	}
}

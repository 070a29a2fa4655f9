package jobfile_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
)

// sizedValues are the settings whose defaults depend on the size of the log.
type sizedValues struct {
	Batch    int
	LR       float64
	Patience int
}

func sizedValuesOf(s jobfile.Spec, answers int64) sizedValues {
	t := s.Train.ForLogSize(answers, jobfile.LargeLogSequences)
	return sizedValues{t.Batch, t.LR, t.Patience}
}

func parseDKTFile(t *testing.T, keys string, set ...string) jobfile.Spec {
	t.Helper()
	s, err := jobfile.ParseSpec("job.yaml", []byte("name: j\nkind: pipeline\ndata: {events: e.csv}\n"+keys), set...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// writeAndParse returns the job that the receiver of a job's text sees.
func writeAndParse(t *testing.T, s jobfile.Spec, set ...string) jobfile.Spec {
	t.Helper()
	text, err := s.Text()
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := jobfile.ParseSpec("job.yaml", []byte(text), set...)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

func TestForLogSize_ReplacesOnlyOpenDefaults(t *testing.T) {
	t.Parallel()
	const search = "tune: {trials: 2, space: "
	for _, c := range []struct {
		keys  string
		set   []string
		large sizedValues
	}{
		{keys: "", large: sizedValues{256, 0.004, 3}},
		{keys: "model: {kind: dkt}", large: sizedValues{256, 0.004, 3}},
		{keys: "train: {workers: 8, epochs: 4}", large: sizedValues{256, 0.004, 3}},
		{keys: "train: {batch: 64}", large: sizedValues{64, 0.001, 3}},
		{keys: "train: {lr: 0.001}", large: sizedValues{64, 0.001, 3}},
		{keys: "train: {lr: 0.02}", large: sizedValues{64, 0.02, 3}},
		{keys: "train: {accumulate: 4}", large: sizedValues{64, 0.001, 3}},
		{keys: "train: {patience: 10}", large: sizedValues{256, 0.004, 10}},
		{keys: "train: {patience: 0}", large: sizedValues{256, 0.004, 0}},
		{keys: "train: {batch: 64, patience: 10}", large: sizedValues{64, 0.001, 10}},
		{keys: "train: {batch_scaling: auto}", large: sizedValues{64, 0.001, 3}},
		{keys: "train: {batch_scaling: fixed}", large: sizedValues{64, 0.001, 10}},
		{keys: "train: {batch_scaling: large, batch: 32}", large: sizedValues{32, 0.001, 3}},
		{keys: "train: {schedule: falling, batch: 0, lr: 0}", large: sizedValues{0, 0, 3}},
		{keys: search + "{train.lr: [0.001, 0.01]}}", large: sizedValues{64, 0.001, 3}},
		{keys: search + "{train.batch: [32, 64]}}", large: sizedValues{64, 0.001, 3}},
		{keys: search + "{train.accumulate: [1, 2]}}", large: sizedValues{64, 0.001, 3}},
		{keys: search + "{model.dropout: [0.1, 0.3]}}", large: sizedValues{256, 0.004, 3}},
		{set: []string{"data.window=4000"}, large: sizedValues{64, 0.001, 3}},
	} {
		written := parseDKTFile(t, c.keys, c.set...)
		submitted := writeAndParse(t, written).WithCurrentRules()
		stored := writeAndParse(t, submitted)
		if d := cmp.Diff(submitted, stored); d != "" {
			t.Errorf("%q: the stored file differs from the job (-job +stored):\n%s", c.keys, d)
		}
		if got := sizedValuesOf(stored, 1_000_000); got != c.large {
			t.Errorf("%q %q: a large log gets %+v, want %+v", c.keys, c.set, got, c.large)
		}
		small := sizedValuesOf(written, 0)
		if got := sizedValuesOf(stored, 99_999); got != small {
			t.Errorf("%q %q: a small log gets %+v, want %+v", c.keys, c.set, got, small)
		}
	}
}

func TestForLogSize_ShortensOnlyThePatienceOnAMediumLog(t *testing.T) {
	t.Parallel()
	for keys, want := range map[string]sizedValues{
		"":                              {64, 0.001, 3},
		"train: {lr: 0.02}":             {64, 0.02, 3},
		"train: {batch: 32}":            {32, 0.001, 3},
		"train: {batch_scaling: early}": {64, 0.001, 3},
		"train: {patience: 10}":         {64, 0.001, 10},
		"train: {patience: 0}":          {64, 0.001, 0},
		// Release 1.30 stored these values.
		"train: {batch_scaling: large}": {64, 0.001, 10},
		"train: {batch_scaling: auto}":  {64, 0.001, 10},
		"train: {batch_scaling: fixed}": {64, 0.001, 10},
	} {
		stored := writeAndParse(t, parseDKTFile(t, keys).WithCurrentRules())
		for _, answers := range []int64{100_000, 999_999} {
			if got := sizedValuesOf(stored, answers); got != want {
				t.Errorf("%q: %d answers get %+v, want %+v", keys, answers, got, want)
			}
		}
	}
}

func TestParseSpec_RefusesEarlyScalingForReKT(t *testing.T) {
	t.Parallel()
	const file = "name: j\ndata: {events: e.csv}\nmodel: {kind: rekt}\ntrain: {batch_scaling: early}"
	_, err := jobfile.ParseSpec("job.yaml", []byte(file))
	if err == nil || !strings.Contains(err.Error(), "train.batch_scaling") {
		t.Errorf("got the error %v, want an error for train.batch_scaling", err)
	}
}

func TestForLogSize_KeepsTheValuesOfStoredJobs(t *testing.T) {
	t.Parallel()
	want := sizedValues{64, 0.001, 10}
	recorded := parseDKTFile(t, "").WithCurrentRules()
	recorded.Train.Batch = want.Batch
	recorded.Train.LR = want.LR
	recorded.Train.Patience = want.Patience
	for name, s := range map[string]jobfile.Spec{
		"a stored file without the keys":     parseDKTFile(t, ""),
		"a submission with earlier rules":    writeAndParse(t, parseDKTFile(t, "").WithEarlierRules()).WithCurrentRules(),
		"a job with the manifest's settings": writeAndParse(t, recorded).WithCurrentRules(),
	} {
		if got := sizedValuesOf(s, 5_000_000); got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

func TestForLogSize_KeepsTheSmallBatchIfAnOverrideSetsTheRate(t *testing.T) {
	t.Parallel()
	s := writeAndParse(t, parseDKTFile(t, "").WithCurrentRules(), "train.lr=0.002")
	want := sizedValues{64, 0.002, 3}
	if got := sizedValuesOf(s, 5_000_000); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestChangedModelSettings_OmitsOpenDefaults(t *testing.T) {
	t.Parallel()
	if got := parseDKTFile(t, "").WithCurrentRules().ChangedModelSettings(); len(got) > 0 {
		t.Errorf("got the changed settings %q, want none", got)
	}
}

func TestWithEarlierRules_AddsNoBatchScalingToDKT(t *testing.T) {
	t.Parallel()
	if got := parseDKTFile(t, "").WithEarlierRules().Train.BatchScaling; got != "" {
		t.Errorf("train.batch_scaling = %q, want none", got)
	}
}

func TestForLogSize_KeepsTheSmallBatchForFewSequences(t *testing.T) {
	t.Parallel()
	open := parseDKTFile(t, "").WithCurrentRules().Train
	for sequences, want := range map[int]sizedValues{12_799: {64, 0.001, 3}, 12_800: {256, 0.004, 3}} {
		train := open.ForLogSize(2_000_000, sequences)
		if got := (sizedValues{train.Batch, train.LR, train.Patience}); got != want {
			t.Errorf("%d sequences get %+v, want %+v", sequences, got, want)
		}
	}
}

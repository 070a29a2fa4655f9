package datasplit_test

import (
	"errors"
	"testing"

	"cohort/coordinator/experiments/datasplit"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

func TestOfJob_FindsTheFoldsOfARetraining(t *testing.T) {
	t.Parallel()
	blobs := lake.NewMemory()
	table := lake.NewFolds("key")
	setErr := errors.Join(table.Set("a", 1), table.Set("b", 2), table.Set("c", 3))
	folds, writeErr := lake.WriteFolds(t.Context(), blobs, table)
	data, jobErr := datasplit.OfJob([]*wire.Stage{
		{Name: "shard", Kind: stagekind.Shard, Inputs: map[string]string{"dataset": lake.Hash(nil)}},
		{Name: "train", Kind: stagekind.Train, Inputs: map[string]string{"folds": folds}, Settings: []byte(`{"split": {"file": "folds", "test": 1, "valid": 2}}`)},
	})
	split, splitErr := data.ReadSplit(t.Context(), blobs)
	if err := errors.Join(setErr, writeErr, jobErr, splitErr); err != nil || !data.IsReady() {
		t.Fatalf("got %+v and %v, want the job's data", data, err)
	}
	for student, want := range map[string]string{"a": "test", "b": "valid", "c": "train", "unlisted": ""} {
		if got := split.PartOf(student); got != want {
			t.Errorf("student %s: got %q, want %q", student, got, want)
		}
	}
}

func TestOfJob_FindsTheSplitOfAScript(t *testing.T) {
	t.Parallel()
	data, err := datasplit.OfJob([]*wire.Stage{
		{Name: "shard", Kind: stagekind.Shard, Inputs: map[string]string{"dataset": lake.Hash(nil)}},
		{
			Name: "evaluate", Kind: stagekind.Test, Inputs: map[string]string{stagekind.Predicted: "fit/p.csv"},
			Settings: []byte(`{"split": {"test": 0.3}}`),
		},
	})
	if got := data.ValidationRule().Test; err != nil || got != 0.3 {
		t.Errorf("test fraction = %v (error %v), want 0.3", got, err)
	}
}

package evaluate

import (
	"encoding/json"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/worker/train"
	"cohort/worker/train/traintest"
)

func TestTestStage_SkipsAnEmptyFoldAndMeasuresTheNoiseOfOthers(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(30))
	s := traintest.Settings()
	s.Train.Epochs = 1
	s.Split.Folds = 20
	var skipped, noisy int
	for s.Split.Fold = 1; s.Split.Fold <= s.Split.Folds; s.Split.Fold++ {
		trained, err := train.Train(t.Context(), r.env(0), r.assignment(0, s))
		if err != nil {
			t.Fatal(err)
		}
		a := r.assignment(0, wire.TestSettings{Window: s.Window, Split: s.Split, Model: s.Model, Train: s.Train})
		traintest.SetKind(&a, stagekind.Test)
		a.Stage.Inputs["weights"] = trained.Outputs["weights"]
		result, err := Test(t.Context(), r.env(0), a)
		if err != nil {
			t.Fatalf("fold %d: %v", s.Split.Fold, err)
		}
		var got testResult
		if err := json.Unmarshal(result.Result, &got); err != nil {
			t.Fatal(err)
		}
		if got.AUCError > 0 {
			noisy++
		}
		if got.Test.Answers == 0 {
			skipped++
		}
	}
	if skipped == 0 {
		t.Error("no fold was skipped, want some")
	}
	if noisy == 0 {
		t.Error("no fold has a standard error, want some")
	}
}

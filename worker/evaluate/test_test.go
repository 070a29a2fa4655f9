package evaluate

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/worker/train"
	"cohort/worker/train/traintest"
)

// The baselines do not depend on the model's additional inputs. Weights that need such inputs are rejected for data
// without them.
func TestTestStage_BaselinesIgnoreAdditionalInputs(t *testing.T) {
	t.Parallel()
	s := traintest.Settings()
	plain, _ := trainAlone(t, s)
	var out [2]testResult
	for k, students := range []*traintest.Students{traintest.NewStudents(80), traintest.NewStudents(80).WithInputs()} {
		r := newRound(t, 1, students)
		results, errs := r.run(t.Context(), s)
		if errs[0] != nil {
			t.Fatal(errs[0])
		}
		a := r.assignment(0, wire.TestSettings{Window: s.Window, Split: s.Split, Model: s.Model, Train: s.Train, Baselines: true})
		traintest.SetKind(&a, stagekind.Test)
		a.Stage.Inputs["weights"] = results[0].Outputs["weights"]
		result, err := Test(t.Context(), r.env(0), a)
		if err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(result.Result, &out[k]); err != nil {
			t.Fatal(err)
		}
		plain.students = traintest.NewStudents(80)
		if k == 1 {
			env := plain.env(0)
			env.Blobs = r.blobs
			if _, err := Test(t.Context(), env, a); train.CauseOf(err) != wire.CauseFatal {
				t.Errorf("weights with inputs tested on plain data: %v", err)
			}
		}
	}
	if d := cmp.Diff(out[0].Baselines, out[1].Baselines); d != "" {
		t.Error(d)
	}
	if out[0].Test.AUC == out[1].Test.AUC || out[0].Test.Answers != out[1].Test.Answers {
		t.Errorf("plain %+v, with inputs %+v", out[0].Test, out[1].Test)
	}
}

func TestTestStage_MeasuresModelAndBaselines(t *testing.T) {
	t.Parallel()
	s := traintest.Settings()
	s.Train.Epochs = 8
	r, result := trainAlone(t, s)
	a := r.assignment(0, wire.TestSettings{Window: s.Window, Split: s.Split, Model: s.Model, Train: s.Train, Baselines: true})
	traintest.SetKind(&a, stagekind.Test)
	a.Stage.Inputs["weights"] = result.Outputs["weights"]
	out, err := Test(t.Context(), r.env(0), a)
	if err != nil {
		t.Fatal(err)
	}
	var got testResult
	if err := json.Unmarshal(out.Result, &got); err != nil {
		t.Fatal(err)
	}
	if got.Test.AUC <= 0.5 || got.Test.Answers == 0 || len(got.Baselines) != 3 {
		t.Errorf("test %+v", got)
	}
	for name, b := range got.Baselines {
		if b.Answers != got.Test.Answers || b.AUC <= 0.5 {
			t.Errorf("%s is over %d answers with AUC %v, the model over %d", name, b.Answers, b.AUC, got.Test.Answers)
		}
	}
	a.Stage.Inputs["weights"] = "feed"
	if _, err := Test(t.Context(), r.env(0), a); err == nil {
		t.Error("tested weights that are not there")
	}
	a.Stage.Inputs["weights"] = result.Outputs["weights"]
	r.students.Skills = 6
	if _, err := Test(t.Context(), r.env(0), a); train.CauseOf(err) != wire.CauseFatal {
		t.Errorf("weights of five skills tested on six: %v", err)
	}
}

func TestTestStage_PublishesFoldResultAsOutput(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(80))
	split := traintest.Settings().Split
	for _, folds := range []int{0, 3} {
		s := traintest.Settings()
		s.Split = split
		if folds > 0 {
			s.Split.Folds, s.Split.Fold = folds, 2
		}
		trained, err := train.Train(t.Context(), r.env(0), r.assignment(0, s))
		if err != nil {
			t.Fatal(err)
		}
		a := r.assignment(0, wire.TestSettings{Window: s.Window, Split: s.Split, Model: s.Model, Train: s.Train})
		traintest.SetKind(&a, stagekind.Test)
		a.Stage.Inputs["weights"] = trained.Outputs["weights"]
		got, err := Test(t.Context(), r.env(0), a)
		if err != nil {
			t.Fatal(err)
		}
		if (got.Outputs["test"] != "") != (folds > 0) {
			t.Errorf("%d folds: outputs %v", folds, got.Outputs)
		}
		if folds > 0 {
			if text, err := lake.Read(t.Context(), r.blobs, got.Outputs["test"]); err != nil || !bytes.Equal(text, got.Result) {
				t.Errorf("what is gathered is not the result: %s, %v", text, err)
			}
		}
	}
}

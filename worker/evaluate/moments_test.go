package evaluate

import (
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dkt/sequence"
	"cohort/worker/train/traintest"
)

// together marks every third answer as given together with the previous answer.
func together(s *traintest.Students) *traintest.Students {
	for k := range s.List {
		h := &s.List[k]
		h.Together = make([]uint8, len(h.Skill))
		for n := 2; n < len(h.Together); n += 3 {
			h.Together[n] = 1
		}
	}
	return s
}

// A model that is compared with itself gets equal metrics, even if answers were given together. Models are compared
// only on answers that both predict, and DKT predicts only the first answer of a simultaneous group.
func TestEvaluate_ComparesOnlyAnswersBothModelsPredict(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, nil)
	r.students = together(traintest.NewStudents(120).WithItems(t, r.blobs))
	weights := map[string]string{}
	settings := map[string]wire.TrainSettings{"dkt": traintest.Settings(), "rekt": traintest.ReKT()}
	for kind, s := range settings {
		s.Train.Epochs = 1
		results, errs := r.run(t.Context(), s)
		if errs[0] != nil {
			t.Fatal(errs[0])
		}
		weights[kind] = results[0].Outputs["weights"]
	}
	answers := map[string]int64{}
	for _, pair := range [][2]string{{"dkt", "dkt"}, {"rekt", "rekt"}, {"rekt", "dkt"}} {
		s := settings[pair[0]]
		a := r.assignment(0, wire.EvaluateSettings{TestSettings: wire.TestSettings{Window: s.Window, Split: s.Split, Model: s.Model, Train: s.Train}})
		a.Stage.Inputs["weights"], a.Stage.Inputs["production"] = weights[pair[0]], weights[pair[1]]
		traintest.SetKind(&a, stagekind.Evaluate)
		a.Production = r.lineageWithoutOverlap()
		result, err := Evaluate(t.Context(), r.env(0), a)
		if err != nil {
			t.Fatalf("%v: %v", pair, err)
		}
		e := result.Evaluation
		if pair[0] == pair[1] && e.Of != e.Against || e.Of.Answers != e.Against.Answers || e.Of == (wire.Measures{}) {
			t.Errorf("%v: %+v, against %+v", pair, e.Of, e.Against)
		}
		answers[pair[0]+pair[1]] = e.Of.Answers
	}
	all := int64(0)
	for _, h := range r.students.List {
		if s := settings["dkt"].Split; sequence.PartByHash(h.Student, s.Seed, s.Test, s.Valid) == sequence.Test {
			for k := range h.Skill {
				if k%settings["dkt"].Window > 0 {
					all++
				}
			}
		}
	}
	if answers["rektrekt"] <= answers["dktdkt"] || answers["rektrekt"] > all || answers["rektdkt"] != answers["dktdkt"] {
		t.Errorf("%v answers are predicted, of %d", answers, all)
	}
}

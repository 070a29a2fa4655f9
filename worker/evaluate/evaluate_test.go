package evaluate

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/quality"
	"cohort/dkt/checkpoint"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/worker/train"
	"cohort/worker/train/traintest"
)

// trial trains a default job for the given number of epochs, and returns the hash of the weights.
func (r *round) trial(epochs int) string {
	r.t.Helper()
	s := traintest.Settings()
	s.Train.Epochs = epochs
	results, errs := r.run(r.t.Context(), s)
	if errs[0] != nil {
		r.t.Fatal(errs[0])
	}
	return results[0].Outputs["weights"]
}

func (r *round) evaluation(inputs map[string]string) wire.Assignment {
	s := traintest.Settings()
	a := r.assignment(0, wire.EvaluateSettings{
		TestSettings: wire.TestSettings{Window: s.Window, Split: s.Split, Model: s.Model, Train: s.Train, Baselines: true},
		Name:         "dkt", Gates: jobfile.DefaultGates(),
	})
	a.Stage.Name = "evaluate"
	traintest.SetKind(&a, stagekind.Evaluate)
	maps.Copy(a.Stage.Inputs, inputs)
	if inputs["production"] != "" {
		a.Production = r.lineageWithoutOverlap()
	}
	return a
}

// lineageWithoutOverlap describes a production model that was not trained on any test student. Without a lineage, an evaluation
// must assume an overlap, and does not use the production model.
func (r *round) lineageWithoutOverlap() *wire.Lineage {
	return &wire.Lineage{Manifest: r.put(wire.ModelManifest{Dataset: wire.ErasedFile})}
}

func (r *round) put(v any) string {
	r.t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		r.t.Fatal(err)
	}
	hash, err := lake.Write(r.t.Context(), r.blobs, text)
	if err != nil {
		r.t.Fatal(err)
	}
	return hash
}

// test runs the test stage on weights, and returns its metrics.
func (r *round) test(weights string) metric.Binary {
	r.t.Helper()
	a := r.evaluation(map[string]string{"weights": weights})
	traintest.SetKind(&a, stagekind.Test)
	out, err := Test(r.t.Context(), r.env(0), a)
	if err != nil {
		r.t.Fatal(err)
	}
	var got testResult
	if err := json.Unmarshal(out.Result, &got); err != nil {
		r.t.Fatal(err)
	}
	return got.Test
}

func (r *round) evaluate(inputs map[string]string) (*wire.Evaluation, evaluateResult, wire.TaskResult) {
	r.t.Helper()
	result, err := Evaluate(r.t.Context(), r.env(0), r.evaluation(inputs))
	if err != nil {
		r.t.Fatal(err)
	}
	var out evaluateResult
	if err := json.Unmarshal(result.Result, &out); err != nil {
		r.t.Fatal(err)
	}
	return result.Evaluation, out, result
}

func TestEvaluate_ComparesFirstModelWithSkillMean(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(120))
	weights := r.trial(8)
	e, out, result := r.evaluate(map[string]string{"weights": weights})
	if out.Test != r.test(weights) || e.Of != wire.Measures(out.Test) || len(out.Baselines) != 3 {
		t.Errorf("measured as %+v, tested as %+v", out.Test, r.test(weights))
	}
	if e.Against != wire.Measures(out.Baselines["skill_mean"]) {
		t.Errorf("against %+v, the skill mean is %+v", e.Against, out.Baselines["skill_mean"])
	}
	if d := cmp.Diff(e, out.Evaluation); d != "" {
		t.Errorf("the record and the result differ: %s", d)
	}
	if want := (e.Of.AUC - e.Against.AUC) / e.Against.AUC; math.Abs(e.Gain-want) > 1e-12 || e.GainLow >= e.Gain || e.GainHigh <= e.Gain || e.GainHigh-e.GainLow > 1 {
		t.Errorf("gain %v in %v to %v, want %v", e.Gain, e.GainLow, e.GainHigh, want)
	}
	if e.ID != "job/evaluate" || e.Job != "job" || e.Model != "dkt" || e.Candidate != weights || e.BaselineWeights != "" || e.Baseline != 0 ||
		e.Shards != "x" || e.Split != traintest.Settings().Split || len(e.Gates) != 0 || e.Quality != "" || e.Folds != nil {
		t.Errorf("record %+v", e)
	}
	if e.Report != result.Outputs["report"] {
		t.Errorf("report %s, output %s", e.Report, result.Outputs["report"])
	}
	kept, text := r.report(e.Report)
	checkCurves(t, kept, e)
	grouped := int64(0)
	for _, of := range kept.Groups.EarlierAnswers {
		grouped += of.Answers
	}
	if grouped != e.Of.Answers || kept.Groups.Pause != nil || kept.Groups.Question != nil {
		t.Errorf("groups of %d answers, in data without times and items: %+v", e.Of.Answers, kept.Groups)
	}
	n := int64(0)
	for _, b := range kept.Calibration.Candidate {
		n += b.Answers
	}
	if n != e.Of.Answers || len(kept.Calibration.Baseline) != 10 || kept.Evaluation.Gain != e.Gain {
		t.Errorf("report %s", text)
	}
	if again, _, _ := r.evaluate(map[string]string{"weights": weights}); again.Report != e.Report {
		t.Errorf("the same evaluation, then %+v", again)
	}
}

func TestEvaluate_ComparesCandidateWithProductionModel(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(120))
	old, weights := r.trial(1), r.trial(8)
	e, out, _ := r.evaluate(map[string]string{"weights": weights, "production": old})
	if e.Against != wire.Measures(r.test(old)) || e.BaselineWeights != old || math.Abs(e.Gain-(e.Of.AUC-e.Against.AUC)/e.Against.AUC) > 1e-12 || e.Gain == 0 {
		t.Errorf("%+v; the model in production comes to %+v", e, r.test(old))
	}
	if out.Baselines["skill_mean"].AUC == e.Against.AUC {
		t.Error("compared with the skill mean")
	}
	p, m, err := checkpoint.LoadWeights(t.Context(), r.blobs, old)
	if err != nil {
		t.Fatal(err)
	}
	celled := func(cell string) string {
		m.Cell = cell
		f, err := checkpoint.WeightsOf(p, m)
		if err != nil {
			t.Fatal(err)
		}
		hash, _, err := r.blobs.Put(t.Context(), f)
		if err != nil {
			t.Fatal(err)
		}
		return hash
	}
	if g, _, _ := r.evaluate(map[string]string{"weights": weights, "production": celled("gru")}); g.Against == e.Against || g.Of != e.Of {
		t.Errorf("numbers read as a GRU's weights predict as an LSTM's: %+v", g)
	}
	if _, err := Evaluate(t.Context(), r.env(0), r.evaluation(map[string]string{"weights": weights, "production": celled("tree")})); train.CauseOf(err) != wire.CauseFatal ||
		!strings.Contains(err.Error(), "cannot test the model in production: model.cell") {
		t.Errorf("weights of an unknown cell: %v", err)
	}
	same, _, _ := r.evaluate(map[string]string{"weights": old, "production": old})
	if same.Gain != 0 || same.GainLow != 0 || same.GainHigh != 0 || same.Of != same.Against {
		t.Errorf("a model beside itself: %+v", same)
	}
}

func TestEvaluate_IncludesFoldsAndDataChecks(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(80))
	weights := r.trial(1)
	cross := r.put(map[string]any{"auc": []float64{0.7, 0.72}, "mean": 0.71, "spread": 0.0199})
	good, bad := r.put(quality.Report{Version: 1, OK: true}), r.put(quality.Report{Version: 1, Failure: "too few answers"})
	e, _, _ := r.evaluate(map[string]string{"weights": weights, "cross": cross, "report": good})
	if len(e.Folds) != 2 || e.Spread != 0.0199 || e.Quality != wire.QualityPassed {
		t.Errorf("%+v", e)
	}
	if e, _, _ := r.evaluate(map[string]string{"weights": weights, "report": bad}); e.Quality != "too few answers" {
		t.Errorf("quality %q", e.Quality)
	}
	for input, what := range map[string]string{
		"cross": "cross-validation", "report": "data checks", "production": "weights in production", "weights": "weights", "best": "chosen settings",
	} {
		for name, hash := range map[string]string{"absent": strings.Repeat("0", 64), "broken": r.put("no such thing")} {
			in := map[string]string{"weights": weights, input: hash}
			if _, err := Evaluate(t.Context(), r.env(0), r.evaluation(in)); err == nil || !strings.Contains(err.Error(), what) || strings.Contains(err.Error(), "\n") {
				t.Errorf("%s %s: %v", name, input, err)
			}
		}
	}
}

func TestEvaluate_MeasuresSegmentsOfTheAnswers(t *testing.T) {
	t.Parallel()
	s := traintest.NewStudents(120)
	for k := range s.List { // remove all answers on skill 4; it gets two wrong answers below, so that its AUC is undefined
		for i := range s.List[k].Skill {
			if s.List[k].Skill[i] == 4 {
				s.List[k].Skill[i] = 3
			}
		}
	}
	r := newRound(t, 1, s)
	data, err := train.LoadCorpus(t.Context(), r.env(0), map[string]string{"shards": "x"}, traintest.Settings().Split, traintest.Settings().Window, traintest.Settings().Model)
	if err != nil {
		t.Fatal(err)
	}
	for _, student := range []int{0, 1} {
		h := &s.List[indexOf(t, s, data.Parts[2].Student(student))]
		h.Skill[1], h.Correct[1] = 4, 0
	}
	weights := r.trial(2)
	e, _, _ := r.evaluate(map[string]string{"weights": weights})
	young, rare := e.Segments[0], e.Segments[1]
	want := int64(0)
	for _, q := range data.Parts[2].Places(traintest.Settings().Window) {
		if q.Position < 10 {
			want++
		}
	}
	if young.Name != "new students" || young.Candidate.Answers != want || young.Baseline.Answers != want || want >= e.Of.Answers || young.Note != "" || young.Candidate == e.Of {
		t.Errorf("new students %+v, want %d answers of %d", young, want, e.Of.Answers)
	}
	if rare.Name != "rare skills" || rare.Candidate.Answers != 0 || !strings.Contains(rare.Note, "all answers are right, or all are wrong") {
		t.Errorf("rare skills %+v", rare)
	}
	r.students = traintest.NewStudents(120)
	if e, _, _ = r.evaluate(map[string]string{"weights": r.trial(1)}); !strings.Contains(e.Segments[1].Note, "no skill") {
		t.Errorf("five skills of equal share: %+v", e.Segments[1])
	}
}

func indexOf(t *testing.T, s *traintest.Students, student string) int {
	t.Helper()
	for k, h := range s.List {
		if h.Student == student {
			return k
		}
	}
	t.Fatal(fmt.Sprint("no student ", student))
	return 0
}

// If an answer has several skills, only the prediction for the first one is measured.
func TestEvaluate_MeasuresOnlyFirstSkillOfAnAnswer(t *testing.T) {
	t.Parallel()
	s := traintest.NewStudents(120)
	for k := range s.List {
		h := &s.List[k]
		h.Again = make([]uint8, len(h.Skill))
		for i := 1; i < len(h.Skill); i += 2 {
			h.Correct[i], h.Again[i] = h.Correct[i-1], 1
		}
	}
	r := newRound(t, 2, s)
	weights := r.trial(2)
	e, out, _ := r.evaluate(map[string]string{"weights": weights, "production": weights})
	data, err := train.LoadCorpus(t.Context(), r.env(0), map[string]string{"shards": "x"}, traintest.Settings().Split, traintest.Settings().Window, traintest.Settings().Model)
	if err != nil {
		t.Fatal(err)
	}
	n := data.Parts[sequence.Test].Answers()
	if e.Of.Answers != n || e.Against != e.Of || e.Gain != 0 || out.Baselines["logistic"].Answers != n || out.Baselines["skill_mean"].Answers != n {
		t.Errorf("of %+v, against %+v, baselines %+v, want %d answers", e.Of, e.Against, out.Baselines, n)
	}
	if of := e.Segments[0].Candidate; of.Answers == 0 || of.Answers > n {
		t.Errorf("new students have %d answers of %d", of.Answers, n)
	}
}

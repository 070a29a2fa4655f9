package evaluate

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/stream/fetch"
	"cohort/dkt/checkpoint"
	"cohort/dkt/feature"
	"cohort/dkt/sequence"
	"cohort/worker/extract"
	"cohort/worker/stage"
	"cohort/worker/task"
	"cohort/worker/train"
	"cohort/worker/train/traintest"
)

// Times of the logs, in microseconds. A log has 20 days, and its newest answer is at the end of the last day.
const (
	logDay   = int64(24 * time.Hour / time.Microsecond)
	logStart = 19_700 * logDay
	logEnd   = logStart + 20*logDay
	logCut   = logEnd - 7*logDay
)

// The tests' models, in job file syntax.
const (
	rektModel = "model: {kind: rekt, hidden: 32}\nmastered: {right: 0.7}\n"
	dktModel  = "model: {embed: 8, hidden: 8, inputs: [difficulty, elapsed]}\n"
)

// timedLog returns a log with two answers per student and day. right returns the probability of a correct answer.
func timedLog(students int, right func(student, skill int) float64) (events []dataplane.Event) {
	r := rand.New(rand.NewPCG(7, 1))
	for s := range students {
		for k := range int64(40) {
			skill := r.IntN(4)
			events = append(events, dataplane.Event{
				Student: fmt.Sprintf("%032x", s), Time: logStart + (k+1)*logDay/2, Item: fmt.Sprint("item", 5*skill+r.IntN(5)),
				Skill: fmt.Sprint("skill", skill), Correct: r.Float64() < right(s, skill), Elapsed: 1000 + r.Int64N(9000),
			})
		}
	}
	return events
}

func byAbility(student, skill int) float64 {
	return 0.25 + 0.07*float64(student%8) + 0.05*float64(skill)
}

// timedRun has the results of a pipeline's stages, by name.
type timedRun map[string]wire.TaskResult

// runTimed runs the stages after "validate" of a pipeline, which by default splits by time. lines is appended to the
// job file. production is an earlier run whose model is in production, or nil.
func runTimed(r *round, events []dataplane.Event, lines string, production timedRun) timedRun {
	r.t.Helper()
	run := timedRun{"validate": {Outputs: map[string]string{"dataset": storeLog(r, events)}}}
	for _, s := range timedStages(r, lines) {
		if s.Kind == stagekind.Extract || s.Kind == stagekind.Validate {
			continue
		}
		var err error
		if run[s.Name], err = run.runStage(r, s, production); err != nil {
			r.t.Fatalf("stage %s: %v", s.Name, err)
		}
	}
	return run
}

// timedStages returns the stages of runTimed's pipeline.
func timedStages(r *round, lines string) []wire.Stage {
	r.t.Helper()
	text := "name: p\nkind: pipeline\nregister: {model: m}\ntrain: {epochs: 2, batch: 16, lr: 0.01}\n" +
		"data: {window: 20, events: sha256:" + strings.Repeat("a", 64) + ", columns: {student: s, item: i, skill: k, correct: c, time: t, elapsed: e}}\n" + lines
	if !strings.Contains(lines, "split:") {
		text += "split: {by: time, test: 7d, valid: 0.2}\n"
	}
	spec, err := jobfile.ParseSpec("job", []byte(text))
	if err != nil {
		r.t.Fatal(err)
	}
	stages, err := expand.Stages(spec.WithCurrentRules(), expand.Run{Level: wire.FeatureLevel})
	if err != nil {
		r.t.Fatal(err)
	}
	return stages
}

// timedStage returns the first stage of a kind in runTimed's pipeline.
func timedStage(r *round, lines string, kind stagekind.Kind) wire.Stage {
	r.t.Helper()
	stages := timedStages(r, lines)
	return stages[slices.IndexFunc(stages, func(s wire.Stage) bool { return s.Kind == kind })]
}

func storeLog(r *round, events []dataplane.Event) string {
	r.t.Helper()
	all := lake.NewEvents()
	for _, e := range events {
		if err := all.Add(e); err != nil {
			r.t.Fatal(err)
		}
	}
	_, id, err := lake.WriteDataset(r.t.Context(), r.blobs, all, "mask")
	if err != nil {
		r.t.Fatal(err)
	}
	return id
}

func timedEnv(r *round) task.Env {
	env := r.env(0)
	env.Shards = fetch.New(r.t.TempDir(), r.blobs, nil, env.Logger)
	return env
}

// assign returns the assignment of a stage, with the outputs of the run's earlier stages.
func (run timedRun) assign(r *round, s wire.Stage, production timedRun) wire.Assignment {
	r.Round.Number++
	a := r.assignment(0, s.Settings)
	traintest.SetKind(&a, s.Kind)
	a.Stage.Inputs = map[string]string{}
	for name, from := range s.Inputs {
		if by, output, _ := strings.Cut(from, "/"); run[by].Outputs[output] != "" {
			a.Stage.Inputs[name] = run[by].Outputs[output]
		}
	}
	if s.Kind == stagekind.Evaluate && production != nil {
		a.Stage.Inputs["production"], a.Production = production.weights(), &wire.Lineage{Manifest: production["register"].Outputs["manifest"]}
	}
	return a
}

func (run timedRun) runStage(r *round, s wire.Stage, production timedRun) (wire.TaskResult, error) {
	a := run.assign(r, s, production)
	dataTasks := stage.Tasks()
	maps.Copy(dataTasks, extract.Tasks())
	if dataTasks[s.Kind] != nil {
		return dataTasks.Run(r.t.Context(), task.Env{Blobs: r.blobs, Progress: func(wire.Progress) {}, Logger: slog.New(slog.DiscardHandler)}, a)
	}
	all := train.Tasks()
	maps.Copy(all, Tasks())
	return all.Run(r.t.Context(), timedEnv(r), a)
}

// weights returns the hash of the weights file, which also has the vocabulary, the item statistics and the mastery thresholds.
func (run timedRun) weights() string { return run["train"].Outputs["weights"] }

// learned returns everything that a run derived from the answers before logCut.
func (run timedRun) learned(r *round) map[string]any {
	r.t.Helper()
	set, err := lake.ReadFeatureSet(r.t.Context(), r.blobs, run["features"].Outputs["features"])
	if err != nil {
		r.t.Fatal(err)
	}
	return map[string]any{
		"weights": run.weights(), "folds": run["evaluate"].Evaluation.Folds,
		"students": set.Table(feature.Users).Parts, "skills": set.Table(feature.Skills).Parts, "items": set.Table(feature.Items).Parts,
	}
}

// otherFuture changes, removes and adds answers after logCut. It keeps the time of the newest answer, because the
// split's cutoff is computed from it.
func otherFuture(events []dataplane.Event) (other []dataplane.Event) {
	for k, e := range events {
		if e.Time <= logCut {
			other = append(other, e)
			continue
		}
		if k%5 == 0 {
			continue
		}
		e.Correct, e.Elapsed = !e.Correct, 50*e.Elapsed
		added := e
		switch k % 5 {
		case 1:
			added.Skill = "a new skill" // the answer now has a combination of skills
		case 2:
			added.Item, added.Skill = "a new item", "a new skill" // an answer that is given together with e
		case 3:
			added.Student = "f" + e.Student[1:]
		default:
			added.Time, added.Item = logCut+1, fmt.Sprint("item at the cut ", k)
		}
		other = append(other, e, added)
	}
	return other
}

func TestTimeSplit_AnswersAfterTheCutDoNotAffectTheModel(t *testing.T) {
	t.Parallel()
	for name, model := range map[string]string{"rekt": rektModel, "dkt with inputs": dktModel} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, events, lines := newRound(t, 1, nil), timedLog(60, byAbility), model+"cross_validate: {folds: 2}\n"
			first, second := runTimed(r, events, lines, nil), runTimed(r, otherFuture(events), lines, nil)
			if d := cmp.Diff(first.learned(r), second.learned(r)); d != "" {
				t.Errorf("other answers after the cut changed the model (-first +second):\n%s", d)
			}
			e := first["evaluate"].Evaluation
			if d := cmp.Diff(&wire.TimeCut{At: logCut, Before: 60 * 26, After: 60 * 14}, e.Cut); d != "" || e.Of.Answers != 60*14 {
				t.Errorf("got %d test answers, want %d; cut (-want +got):\n%s", e.Of.Answers, 60*14, d)
			}
			if other := second["evaluate"].Evaluation; other.Of == e.Of {
				t.Errorf("got the metrics %+v for different test answers too", e.Of)
			}
			events[25].Correct = !events[25].Correct // an answer exactly at the cut
			for k := 65; k < len(events); k += 40 {
				events[k].Correct = !events[k].Correct
			}
			if runTimed(r, events, model, nil).weights() == first.weights() {
				t.Error("the answers at the cut did not affect the weights")
			}
		})
	}
}

func TestTimeSplit_CoinFlipsCannotBePredicted(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("trains on 500 students: make test-all runs it")
	}
	events := timedLog(500, func(int, int) float64 { return 0.5 })
	for _, model := range []string{rektModel, dktModel} {
		e := runTimed(newRound(t, 1, nil), events, model+"split: {by: time, test: 0.5}\n", nil)["evaluate"].Evaluation
		t.Logf("%q: AUC %.4f on %d answers", model, e.Of.AUC, e.Of.Answers)
		if math.Abs(e.Of.AUC-0.5) > 0.02 || math.Abs(e.Logistic.AUC-0.5) > 0.02 || e.Of.Answers < 9000 {
			t.Errorf("%q: got AUC %.4f (logistic %.4f) on %d answers, want 0.50 ± 0.02 on at least 9,000", model, e.Of.AUC, e.Logistic.AUC, e.Of.Answers)
		}
	}
}

func TestTimeSplit_OnlyReKTPredictsNewSkills(t *testing.T) {
	t.Parallel()
	events := timedLog(40, byAbility)
	for k := 30; k < len(events); k += 40 {
		events[k].Skill = "a new skill"
	}
	for model, want := range map[string]int64{rektModel: 40 * 14, dktModel: 40 * 13} {
		var got testResult
		if err := json.Unmarshal(runTimed(newRound(t, 1, nil), events, model, nil)["evaluate"].Result, &got); err != nil {
			t.Fatal(err)
		}
		if got.Test.Answers != want || got.NewSkillAnswers != 40 {
			t.Errorf("%q: got %d test answers and %d on new skills, want %d and 40", model, got.Test.Answers, got.NewSkillAnswers, want)
		}
	}
}

// PredictAsReplica predicts only the answers after the cutoff, but uses the history before it too. Its logits must
// therefore equal those of the training engine, which reads whole histories, provided that the model knows all skills.
func TestTimeSplit_PredictsWithTheEarlierHistory(t *testing.T) {
	t.Parallel()
	r, events := newRound(t, 1, nil), timedLog(30, byAbility)
	for k := 33; k < len(events); k += 40 {
		events[k].Time = events[k-1].Time // the two answers are given together
	}
	run, env := runTimed(r, events, rektModel, nil), timedEnv(r)
	s := wire.TestSettings{Window: 20, Split: wire.Split{Valid: 0.2, Seed: 1, Time: wire.TimeSplit{Span: 1}}, Model: jobfile.ModelSpec{Kind: jobfile.ReKT}}
	data, err := loadTestData(t.Context(), env, run["shard"].Outputs, s)
	if err != nil {
		t.Fatal(err)
	}
	p, m, err := checkpoint.LoadWeights(t.Context(), r.blobs, run.weights())
	if err != nil {
		t.Fatal(err)
	}
	e, err := train.NewEngine(env, wire.Assignment{}, p.Shape, s.Model, s.Train, s.Window)
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close() //nolint:errcheck // test
	set := data.Parts[sequence.Test]
	want, err := correctedLogits(e, p, set, data.Corrections(m))
	if err != nil {
		t.Fatal(err)
	}
	m.CorrectsStudents = false // the engine does not correct students
	m.DefaultForgetting = nil  // and has no default forgetting
	got, err := data.PredictAsReplica(p, m, "", 3, true)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want, got.ByItem); d != "" || set.Steps(0) != 39 {
		t.Errorf("got %d steps in the first history, want 39; logits (-engine +replica):\n%s", set.Steps(0), d)
	}
}

func TestTimeSplit_ComparesOnlyAnswersLaterThanBothModels(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("runs ten pipelines: make test-all runs it")
	}
	r, events := newRound(t, 1, nil), timedLog(40, byAbility)
	until := func(at int64) []dataplane.Event {
		return slices.DeleteFunc(slices.Clone(events), func(e dataplane.Event) bool { return e.Time > at })
	}
	const byStudent = "split: {test: 0.2, valid: 0.2}\n"
	for _, c := range []struct {
		name       string
		production timedRun
		compared   int64 // number of compared answers; 0 if there are too few
	}{
		{"the same cut", runTimed(r, events, dktModel, nil), 40 * 14},
		{"a later cut", runTimed(r, events, rektModel+"split: {by: time, test: 2d, valid: 0.2}\n", nil), 40 * 4},
		{"older data", runTimed(r, until(logCut), dktModel+byStudent, nil), 40 * 14},
		{"data that ends after the cut", runTimed(r, until(logEnd-3*logDay), dktModel+byStudent, nil), 40 * 6},
		{"the same data", runTimed(r, events, dktModel+byStudent, nil), 0},
	} {
		e := runTimed(r, events, rektModel, c.production)["evaluate"].Evaluation
		gate := wire.CheckGates(jobfile.GatesSpec{Improvement: 0.0001}, *e)[0]
		switch {
		case e.Of.Answers != 40*14 || (e.Overlap == nil) != (c.compared == 40*14):
			t.Errorf("%s: got %d test answers and the overlap %+v", c.name, e.Of.Answers, e.Overlap)
		case c.compared == 0 && (gate.Name != "comparison" || gate.Pass || e.Overlap.Cause != wire.OverlapTime):
			t.Errorf("%s: got the gate %+v, want a failed comparison", c.name, gate)
		case c.compared > 0 && (e.Against.Answers != c.compared || e.Paired().Answers != c.compared || gate.Name != "improvement"):
			t.Errorf("%s: got %d compared answers and the gate %s, want %d and improvement", c.name, e.Against.Answers, gate.Name, c.compared)
		}
	}
}

func TestTimeSplit_LaterSplitByStudentIsNotComparedOnKnownStudents(t *testing.T) {
	t.Parallel()
	r, events := newRound(t, 1, nil), timedLog(80, byAbility)
	e := runTimed(r, events, dktModel+"split: {test: 0.3, valid: 0.2}\n", runTimed(r, events, dktModel, nil))["evaluate"].Evaluation
	if !e.Incomparable() {
		t.Errorf("got the overlap %+v, want no compared students", e.Overlap)
	}
}

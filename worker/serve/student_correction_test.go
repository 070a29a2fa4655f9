package serve_test

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/worker/serve"
	"cohort/worker/train"
	"cohort/worker/train/traintest"
)

// rektCapacity is the number of answers that the tests' rekt models remember.
const rektCapacity = 996

// ofCorrectedStudents is like ofClocks, for a model that corrects students and has a skill without training answers.
func ofCorrectedStudents(k *storedModel) {
	ofClocks(k)
	k.describe = func(m *checkpoint.Model) {
		m.CorrectsStudents = true
		m.UntrainedSkills = []int32{1}
	}
}

// pagedLog returns a log of single answers and pages. It begins with a page, and another page spans the reset of the
// model's memory.
func pagedLog() []wire.StepAttempt {
	log := randomLog(rektCapacity+60, 6)
	for k := 1; k < len(log); k++ {
		if place := k % 7; place >= 1 && place <= 3 {
			log[k].Answered = log[k-1].Answered
			log[k].Simultaneous = true
		}
	}
	return log
}

// predictInSteps returns the prediction before each answer. Some requests end within a page.
func predictInSteps(t *testing.T, r *serve.Replica, log []wire.StepAttempt) (before []float64) {
	t.Helper()
	for from := 0; from < len(log); from += 30 {
		v, err := sendSteps(r, "s", log[:min(from+30, len(log))], from)
		noError(t, err)
		before = append(before, v.Before...)
	}
	return before
}

func TestStep_CorrectsAStudentByEarlierSubmissions(t *testing.T) {
	log := pagedLog()
	plain := predictInSteps(t, startReplica(t, storeModel(t, ofClocks).config(t)), log)
	corrected := storeModel(t, func(k *storedModel) {
		ofClocks(k)
		k.describe = func(m *checkpoint.Model) { m.CorrectsStudents = true }
	})
	got := predictInSteps(t, startReplica(t, corrected.config(t)), log)

	var excess, variance, correction float64
	counts := false
	for k, a := range log {
		if k%rektCapacity == 0 {
			excess, variance = 0, 0
			counts = false
		}
		if !a.Simultaneous {
			correction = excess / (variance + 16)
			counts = k%rektCapacity > 0
		}
		p := plain[k]
		want := p
		if p >= 0 {
			want = 1 / (1 + (1-p)/p*math.Exp(-correction))
		}
		if math.Abs(got[k]-want) > 1e-5 {
			t.Fatalf("answer %d: got %g, want %g, which is %g corrected by %g", k, got[k], want, p, correction)
		}
		if counts {
			excess += float64(outcomeOf(a)) - p
			variance += p * (1 - p)
		}
	}
}

func outcomeOf(a wire.StepAttempt) uint8 {
	if a.Correct {
		return 1
	}
	return 0
}

// corpusOf returns a corpus whose only test student has the given log.
func corpusOf(log []wire.StepAttempt) *train.Corpus {
	items := []string{"", "1", "2", "3", "x", "y"}
	h := dataplane.History{Student: "s", Together: make([]uint8, len(log))}
	for k, a := range log {
		h.Skill = append(h.Skill, int32(slices.Index(vocabulary(), a.Skill)))
		h.Item = append(h.Item, int32(slices.Index(items, a.Item)))
		h.Correct = append(h.Correct, outcomeOf(a))
		h.Answered = append(h.Answered, a.Answered/1000)
		h.Asked = append(h.Asked, a.Answered/1000-a.Elapsed)
		if a.Simultaneous {
			h.Together[k] = 1
		}
	}
	return &train.Corpus{Window: window, Skills: vocabulary(), ItemNames: items, Tested: traintest.Pack(h)}
}

func TestStep_AgreesWithEvaluationOnACorrectedStudent(t *testing.T) {
	k := storeModel(t, ofCorrectedStudents)
	log := pagedLog()
	served := predictInSteps(t, startReplica(t, k.config(t)), log)

	p, m, err := checkpoint.LoadWeights(t.Context(), k.blobs, k.manifest.Weights)
	noError(t, err)
	data := corpusOf(log)
	logits, err := data.PredictAsReplica(p, m, "", 1, true)
	noError(t, err)
	var got, want []float32
	for _, z := range logits.ByItem {
		got = append(got, kernels.Sigmoid(z))
	}
	for row, label := range data.Asked(data.Tested.At(0), window, true) {
		if label != kernels.Unasked {
			want = append(want, float32(served[row]))
		}
	}
	if d := cmp.Diff(want, got); d != "" || len(got) == 0 {
		t.Errorf("got %d predictions (-served +evaluated):\n%s", len(got), d)
	}
}

func TestScorer_AgreesWithStepsOnACorrectedStudent(t *testing.T) {
	k := storeModel(t, ofCorrectedStudents)
	log := pagedLog()
	at := log[len(log)-1].Answered/1000 + 3*24*3600*1000
	_, want, err := sendStep(startReplica(t, k.config(t)), wire.StepRequest{Student: "s", Attempts: log, At: at, Planned: true})
	noError(t, err)

	scorer, err := serve.OpenScorer(t.Context(), k.config(t), k.settings)
	noError(t, err)
	defer scorer.Close()
	var events []dataplane.Event
	for _, a := range log {
		events = append(events, dataplane.Event{ID: fmt.Sprint(len(events)), Skill: a.Skill, Item: a.Item, Correct: a.Correct, Time: a.Answered, Elapsed: a.Elapsed})
	}
	skills, err := scorer.Score(t.Context(), events, at)
	noError(t, err)
	for _, got := range skills {
		if got.P != float32(want.P[got.Name]) || got.Mastery != float32(want.Mastery[got.Name].P) {
			t.Errorf("got %+v, want P %g and mastery %g", got, want.P[got.Name], want.Mastery[got.Name].P)
		}
	}
}

func TestInvocations_ReadSubmissionsWithoutTimes(t *testing.T) {
	r := startReplica(t, storeModel(t, func(k *storedModel) {
		ofReKT(k)
		k.describe = func(m *checkpoint.Model) { m.CorrectsStudents = true }
	}).config(t))
	log := pagedLog()[:40]
	sequence := map[string][]any{}
	for _, a := range log {
		for name, v := range map[string]any{"skills": a.Skill, "items": a.Item, "correct": a.Correct, "together": a.Answered} {
			sequence[name] = append(sequence[name], v)
		}
	}
	got := invokeJSON(t, r, map[string]any{"instances": []any{sequence}})
	if d := cmp.Diff(stepPredictions(t, r, log, time.Time{}), got); d != "" {
		t.Errorf("(-step +invocations):\n%s", d)
	}
}

// An erasure subtracts a student's part of the live item statistics by predicting the student's answers again. That
// part must therefore not depend on other students' answers.
func TestStep_StudentCorrectionIgnoresLiveItemStatistics(t *testing.T) {
	live := checkpoint.LearnedSums{}
	for range 30 {
		live.Add("1", 0.9, false)
	}
	k := storeModel(t, ofCorrectedStudents)
	hash, err := checkpoint.WriteLearned(t.Context(), k.blobs, 100, 220, live)
	noError(t, err)
	r := startReplica(t, k.config(t))
	log := randomLog(100, 9)
	_, without, err := sendStep(r, wire.StepRequest{Student: "a", Attempts: log, Uncorrected: true})
	noError(t, err)
	_, with, err := sendStep(r, wire.StepRequest{Student: "b", Attempts: log, Learned: hash, AlsoUncorrected: true})
	noError(t, err)
	if d := cmp.Diff(without.Before, with.BeforeUncorrected); d != "" || with.Learned != 220 {
		t.Errorf("got statistics up to %d, want 220; predictions (-without +with):\n%s", with.Learned, d)
	}
}

func TestStep_PredictsAnUntrainedSkillLikeAnUnknownSkill(t *testing.T) {
	r := startReplica(t, storeModel(t, ofCorrectedStudents).config(t))
	before := func(skill string) []float64 {
		log := randomLog(20, 2)
		for k := range log {
			log[k].Skill = skill
		}
		v, err := sendSteps(r, skill, log, 0)
		noError(t, err)
		return v.Before
	}
	near := cmp.Comparer(func(a, b float64) bool { return math.Abs(a-b) < 1e-5 })
	if d := cmp.Diff(before("unknown"), before(vocabulary()[1]), near); d != "" {
		t.Errorf("(-unknown +untrained):\n%s", d)
	}
}

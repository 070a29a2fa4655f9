package rektmodel_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/kernels/rekt"
	"cohort/worker/model"
	"cohort/worker/model/rektmodel"
	"cohort/worker/train"
	"cohort/worker/train/traintest"
)

const hour = 3600e3

// newVersion returns a model with all serving rules, whose mastery thresholds any prediction reaches.
func newVersion() model.Stored {
	s := rekt.NewShape(4, 0, 32)
	s.Clocks = kernels.OneClock
	s.Floor = true
	info := checkpoint.Model{
		Skills: []string{"a", "b", "c", "d"}, CorrectsStudents: true, CarriesStates: true,
		Pauses:            &checkpoint.SupportedPauses{Student: hour, Skill: 100 * hour},
		DefaultForgetting: &kernels.DefaultForgetting{Student: hour, Skill: hour, Item: -1, HalfLife: 24 * hour},
		Mastered:          &wire.MasteryPromise{Right: 0.8, From: []float64{0, 0.01, 0.01, 0.01}},
	}
	return model.Stored{Params: kernels.InitParams(s, 1), Info: info, Window: 200, Threads: 1, Queue: 8, Observe: func(int) {}}
}

func open(t testing.TB, m model.Stored) model.Network {
	t.Helper()
	n, err := rektmodel.Kind{}.OpenNetwork(m)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Close)
	return n
}

// step sends the answers that the state, which may be nil, does not cover.
func step(t testing.TB, n model.Network, had model.State, answers []model.Answer) model.Outcome {
	t.Helper()
	from := uint64(0)
	if had != nil {
		from = had.End()
	}
	o, err := n.Step(t.Context(), had, from, answers[from:], model.Questions{AllSkills: true, AlsoUncorrected: true})
	if err != nil || o.State == nil {
		t.Fatalf("got %+v, %v; want a state", o, err)
	}
	return o
}

// history returns n answers in pages of three. Only the first answer is on skill 3. A third of the answers are on 50
// frequent items, a third on items that recur after 750 answers, and the others on items that never recur.
func history(n int) []model.Answer {
	answers := make([]model.Answer, n)
	for k := range answers {
		item := []int{k % 150, k % 750, k}[k%3]
		answers[k] = model.Answer{
			Skill: int64(k / 2 % 3), Item: fmt.Sprint(item), Right: k%7 > 1, Simultaneous: k%3 > 0, Answered: int64(1+k/3) * 7 * hour,
		}
	}
	answers[0].Skill = 3
	return answers
}

func TestStep_CarriesStatesAsAnUnlimitedMemoryWould(t *testing.T) {
	t.Parallel()
	unlimited := newVersion()
	unlimited.Window = 5000
	answers := history(1001)
	got := step(t, open(t, newVersion()), nil, answers)
	want := step(t, open(t, unlimited), nil, answers)
	if d := cmp.Diff(want.P, got.P); d != "" {
		t.Errorf("(-unlimited +got):\n%s", d)
	}
	if len(got.BeyondSkills) != 1 || got.BeyondSkills[0].Skill != 3 {
		t.Errorf("got unsupported pauses on %+v, want on skill 3", got.BeyondSkills)
	}
}

func TestNetwork_AgreesWithItselfAndEvaluationOnALongHistory(t *testing.T) {
	t.Parallel()
	m := newVersion()
	n := open(t, m)
	answers := history(2100)
	whole := step(t, n, nil, answers)

	var part model.Outcome
	var before []float64
	for end := 20; end <= len(answers); end += 20 {
		step(t, n, part.State, answers[:end]) // must not modify the state
		part = step(t, n, part.State, answers[:end])
		before = append(before, part.Before...)
	}
	if d := cmp.Diff(whole.Before, before); d != "" {
		t.Errorf("(-one step +many steps):\n%s", d)
	}

	invoked, err := n.AfterEach(t.Context(), [][]model.Answer{answers}, 0, false)
	if err != nil || !slices.Equal(invoked[0], whole.P) {
		t.Errorf("AfterEach: got %v, %v; want %v", invoked, err, whole.P)
	}
	checkEvaluation(t, m, answers, whole)
}

func TestNetwork_AgreesWithEvaluationOnABatchedHistory(t *testing.T) {
	t.Parallel()
	m := newVersion()
	answers := history(999)
	checkEvaluation(t, m, answers, step(t, open(t, m), nil, answers))
}

// checkEvaluation checks that an evaluation predicts the answers as a replica did in the outcome whole.
func checkEvaluation(t *testing.T, m model.Stored, answers []model.Answer, whole model.Outcome) {
	t.Helper()
	data := corpusOf(m, answers)
	logits, err := data.PredictAsReplica(m.Params, m.Info, "", 1, true)
	if err != nil {
		t.Fatal(err)
	}
	var served, evaluated []float32
	for _, z := range logits.ByItem {
		evaluated = append(evaluated, kernels.Sigmoid(z))
	}
	for row, label := range data.Asked(data.Tested.At(0), m.Window, true) {
		if label != kernels.Unasked {
			served = append(served, float32(whole.Before[row]))
		}
	}
	if d := cmp.Diff(served, evaluated); d != "" || len(served) == 0 {
		t.Errorf("got %d predictions (-served +evaluated):\n%s", len(served), d)
	}
}

// corpusOf returns a corpus whose only test student gave the answers.
func corpusOf(m model.Stored, answers []model.Answer) *train.Corpus {
	bit := map[bool]uint8{true: 1}
	h := dataplane.History{Student: "s"}
	var items []string
	for _, a := range answers {
		if !slices.Contains(items, a.Item) {
			items = append(items, a.Item)
		}
		h.Skill = append(h.Skill, int32(a.Skill))
		h.Item = append(h.Item, int32(slices.Index(items, a.Item)))
		h.Correct = append(h.Correct, bit[a.Right])
		h.Together = append(h.Together, bit[a.Simultaneous])
		h.Answered = append(h.Answered, a.Answered)
	}
	return &train.Corpus{Window: m.Window, Skills: m.Info.Skills, ItemNames: items, Tested: traintest.Pack(h)}
}

func TestState_DoesNotGrowWithTheHistory(t *testing.T) {
	t.Parallel()
	n := open(t, newVersion())
	want := step(t, n, nil, history(2000)).State.Bytes()
	if got := step(t, n, nil, history(8000)).State.Bytes(); got > want*101/100 {
		t.Errorf("got %d bytes after 8,000 answers, want about %d as after 2,000", got, want)
	}
}

func TestStep_ReadsRetriesButLeavesThemOutOfMastery(t *testing.T) {
	t.Parallel()
	n := open(t, newVersion())
	for firstTries, status := range map[int]string{1: wire.StatusLearning, 5: wire.StatusLearned} {
		for _, right := range []bool{false, true} {
			answers := slices.Repeat([]model.Answer{{Item: "x", Right: true}}, firstTries)
			before := step(t, n, nil, answers)
			answers = append(answers, slices.Repeat([]model.Answer{{Item: "x", Right: right, Retry: true}}, 12)...)
			after := step(t, n, before.State, answers)
			if after.Judged[0].Status != status || after.Mastery[0].P != before.Mastery[0].P {
				t.Errorf("correct retries %t: got %s at %v, want %s at %v", right, after.Judged[0].Status, after.Mastery[0].P, status, before.Mastery[0].P)
			}
			if after.P[0] == before.P[0] || slices.Contains(after.WasMastered, true) {
				t.Errorf("got P %v and tests of the promise %v, want another P and no tests", after.P[0], after.WasMastered)
			}
		}
	}
}

// BenchmarkOneMoreAnswer reports means over the 1,000 answers that follow a history.
func BenchmarkOneMoreAnswer(b *testing.B) {
	const more = 1000
	for _, length := range []int{2000, 20_000} {
		for _, carries := range []bool{false, true} {
			b.Run(fmt.Sprintf("answers=%d/carries=%t", length, carries), func(b *testing.B) {
				m := newVersion()
				m.Info.CarriesStates = carries
				n := open(b, m)
				answers := history(length + more)
				first := step(b, n, nil, answers[:length]).State
				bytes := 0
				for b.Loop() {
					state := first
					for k := range more {
						state = step(b, n, state, answers[:length+k+1]).State
						bytes += state.Bytes()
					}
				}
				b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*more), "us/answer")
				b.ReportMetric(float64(bytes)/float64(b.N*more), "B/state")
			})
		}
	}
}

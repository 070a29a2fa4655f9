package serve_test

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dkt"
	"cohort/dkt/checkpoint"
	"cohort/dkt/input"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/kernels/cpu"
	"cohort/kernels/rekt"
	"cohort/worker/train"
)

// kindsOfModels maps each model kind to the function that makes storeModel store that kind.
func kindsOfModels() map[string]func(k *storedModel) {
	return map[string]func(k *storedModel){"dkt": unchanged, "dkt with inputs": withInputs, "rekt": ofReKT}
}

func ofReKT(k *storedModel) {
	k.items = []string{"1", "2", "3"}
	k.params = drawParams(rekt.NewShape(len(vocabulary()), len(k.items), 32))
}

// ofClocks makes storeModel store a ReKT model that uses the pauses between answers, and has corrections for some
// items.
func ofClocks(k *storedModel) {
	ofReKT(k)
	s := k.params.Shape
	s.Clocks = kernels.TwoClocks
	k.params = drawParams(s)
	k.questions = []checkpoint.Question{{Item: "2", Excess: 7 * kernels.FixedOne, Variance: 3 * kernels.FixedOne}, {Item: "x", Excess: -kernels.FixedOne, Variance: kernels.FixedOne}}
}

// drawParams returns random weights. Unlike initial weights, none of them is zero.
func drawParams(s kernels.Shape) *kernels.Params {
	p, r := kernels.InitParams(s, 5), rand.New(rand.NewPCG(1, 2))
	for k, w := range p.Data {
		if w == 0 {
			p.Data[k] = r.Float32() - 0.5
		}
	}
	return p
}

func difficulties() map[string]dataplane.Difficulty {
	return map[string]dataplane.Difficulty{"1": {Value: -2, Answers: 50}, "2": {Value: 0.1, Answers: 9}, "3": {Value: 1.5, Answers: 70}}
}

func withInputs(k *storedModel) {
	text, err := json.Marshal(difficulties())
	hash, _, failed := k.blobs.Put(context.Background(), bytes.NewReader(text))
	if err != nil || failed != nil {
		panic("a store in memory takes everything")
	}
	k.inputs = &dataplane.Inputs{
		Names: []string{"difficulty", "elapsed"}, Levels: []float64{-1, 0.5}, Means: make([]float64, len(vocabulary())), Pull: 5,
		Items: hash, Paces: []int32{1000, 10_000},
	}
	k.params = drawParams(input.Vocabulary(len(vocabulary()), k.inputs).Shape(shape()))
}

// trained returns P(correct) before each answer of a log as the training engine computes it, or −1 where there is no
// prediction. It also returns the number of answers after which the state is reset.
func (k *storedModel) trained(t *testing.T, log []wire.StepAttempt) (p []float32, run int) {
	t.Helper()
	names, run := []string{""}, k.manifest.Window
	h, mapping := dataplane.History{Student: "s"}, input.NewMapping(k.inputs, difficulties())
	for _, a := range log {
		skill := int32(slices.Index(vocabulary(), a.Skill))
		right := uint8(0)
		if a.Correct {
			right = 1
		}
		if !slices.Contains(names, a.Item) {
			names = append(names, a.Item)
		}
		h.Skill, h.Correct, h.Item = append(h.Skill, skill), append(h.Correct, right), append(h.Item, int32(slices.Index(names, a.Item)))
		h.Answered, h.Asked = append(h.Answered, a.Answered/1000), append(h.Asked, a.Answered/1000-a.Elapsed)
		if k.inputs != nil {
			h.Level, h.Pace = append(h.Level, mapping.Level(skill, a.Item)), append(h.Pace, mapping.Pace(int32(a.Elapsed)))
		}
	}
	var engine dkt.Predictor
	var items []int32
	if k.items != nil {
		e, err := rekt.New(k.params.Shape, rekt.Options{})
		noError(t, err)
		defer e.Close() //nolint:errcheck // test
		engine, items, run = e, sequence.NumberItems(names, k.items), rekt.Windows(run)*run
	} else {
		e, err := cpu.New(k.params.Shape, cpu.Options{})
		noError(t, err)
		defer e.Close() //nolint:errcheck // test
		engine = e
	}
	set, err := sequence.Cut([]dataplane.History{h}, sequence.Options{Window: run, Vocabulary: input.Vocabulary(len(vocabulary()), k.inputs), Items: items, Clocks: k.params.Shape.Clocks > 0})
	noError(t, err)
	noError(t, engine.Load(k.params))
	corrections := train.CorrectionsOf(checkpoint.Model{Questions: k.questions}, names, items)
	for _, s := range set.Seqs {
		z := make([]float32, len(s.In))
		noError(t, engine.Logits([]kernels.Sequence{s}, [][]float32{z}))
		p = append(p, -1)
		for step, v := range z {
			if len(corrections) > 0 {
				v += corrections[s.Items[step+1]]
			}
			p = append(p, kernels.Sigmoid(v))
		}
	}
	for len(p) < len(log) {
		p = append(p, -1)
	}
	return p, run
}

// randomLog returns a log whose skills the models know.
func randomLog(n int, seed uint64) []wire.StepAttempt {
	r := rand.New(rand.NewPCG(seed, 0))
	log, now := make([]wire.StepAttempt, n), int64(1_700_000_000_000_000)
	for k := range log {
		now += int64(math.Pow(10, 5+8*r.Float64())) // advance by 0.1 seconds to four months
		log[k] = wire.StepAttempt{
			Answered: now,

			Skill: vocabulary()[r.IntN(4)], Correct: r.IntN(3) > 0, Item: []string{"", "1", "2", "3", "x", "y"}[r.IntN(6)], Elapsed: r.Int64N(20_000),
		}
	}
	return log
}

// A replica's prediction before each answer is bit-identical to the training engine's.
func TestReplica_MatchesTrainingPredictionsExactly(t *testing.T) {
	all := kindsOfModels()
	all["rekt with clocks"] = ofClocks
	for name, of := range all {
		k := storeModel(t, of)
		r := startReplica(t, k.config(t))
		log := randomLog(2200, 8)
		want, run := k.trained(t, log)
		var got []float32
		for at := 0; at < len(log); {
			end := min(len(log), at+1+(at*7)%90)
			v, err := sendSteps(r, name, log[:end], at)
			noError(t, err)
			for _, p := range v.Before {
				got = append(got, float32(p))
			}
			at = end
		}
		if d := cmp.Diff(want, got); d != "" || len(log) < 2*run {
			t.Errorf("%s: %s", name, d)
		}
	}
}

// /invocations and /v1/step return the same predictions for the same answers.
func TestInvocations_AgreeWithStep(t *testing.T) {
	for name, of := range kindsOfModels() {
		k := storeModel(t, of)
		r := startReplica(t, k.config(t))
		log := randomLog(1100, 3)
		for j := range log {
			log[j].Elapsed = 0 // the requests below have no response times
		}
		skills, correct, items := []string{}, []bool{}, []any{}
		frame := bytes.Buffer{}
		rows := csv.NewWriter(&frame)
		noError(t, rows.Write([]string{"item", "skill", "correct", "student"}))
		for _, a := range log {
			skills, correct, items = append(skills, a.Skill), append(correct, a.Correct), append(items, a.Item)
			noError(t, rows.Write([]string{a.Item, a.Skill, strconv.FormatBool(a.Correct), "x"}))
		}
		rows.Flush()
		body, _ := json.Marshal(map[string]any{
			"instances": []any{map[string]any{"skills": skills, "correct": correct, "items": items}}, "params": map[string]any{"output": "named"},
		})
		v, err := sendSteps(r, "s", log, 0)
		noError(t, err)
		got := predictions[map[string]float64](t, post(t, r, "/invocations", "application/json", string(body)))
		if d := cmp.Diff([]map[string]float64{v.P}, got); d != "" {
			t.Errorf("%s: %s", name, d)
		}
		inFrame := predictions[[]float64](t, post(t, r, "/invocations", "text/csv", frame.String()))
		for j, skill := range vocabulary() {
			if inFrame[0][j] != v.P[skill] {
				t.Errorf("%s, in a frame: %v, want %v", name, inFrame, v.P)
			}
		}
	}
}

// A correct answer never lowers a skill's mastery, and a wrong answer never raises it. Answers on other skills do not
// change it.
func TestMastery_MovesInDirectionOfAnswer(t *testing.T) {
	r := startReplica(t, storeModel(t, ofReKT).config(t))
	log := randomLog(1100, 4)
	log[20].Skill = "new"
	last := map[string]wire.Mastery{}
	moved := 0
	for at, a := range log {
		v, err := sendSteps(r, "s", log[:at+1], at)
		noError(t, err)
		current, had := v.Mastery[a.Skill], last[a.Skill]
		if _, met := last[a.Skill]; met && a.Correct != (current.P > had.P) && current.P != had.P {
			t.Fatalf("answer %d, right: %v: from %+v to %+v", at, a.Correct, had, current)
		}
		if n := len(current.Moved); current.P != had.P && n > 0 && current.Moved[n-1].At == uint64(at) {
			moved++
			if by := current.Moved[n-1].By; a.Correct != (by > 0) || n > 3 {
				t.Fatalf("answer %d, right: %v: %+v", at, a.Correct, current)
			}
		}
		for skill, m := range last {
			if d := cmp.Diff(m, v.Mastery[skill]); skill != a.Skill && d != "" {
				t.Fatalf("answer %d on %q: skill %q: %s", at, a.Skill, skill, d)
			}
		}
		last = v.Mastery
	}
	if moved < 20 || len(last) != 5 {
		t.Errorf("%d answers moved something, of %d skills", moved, len(last))
	}
}

// A skill that the model was not trained on gets a prediction, which changes with its answers.
func TestStep_PredictsUntrainedSkills(t *testing.T) {
	r := startReplica(t, storeModel(t, ofReKT).config(t))
	_, v, err := sendStep(r, wire.StepRequest{Student: "s", Attempts: []wire.StepAttempt{{Skill: " né\"w ", Correct: true, Item: "x"}}})
	noError(t, err)
	_, then, err := sendStep(r, wire.StepRequest{Student: "s", From: 1, Attempts: []wire.StepAttempt{{Skill: `né"w`, Item: "x"}}})
	noError(t, err)
	if p, q := v.P[` né"w `], then.P[` né"w `]; len(v.P) != 5 || p <= 0 || p >= 1 || p == q || len(then.P) != 5 || v.Unknown != 0 {
		t.Errorf("%v, then %v", v.P, then.P)
	}
}

// The state cache stays within its size limit.
func TestStateCache_StaysWithinMemoryLimit(t *testing.T) {
	c := storeModel(t, ofReKT).config(t)
	c.States = 200_000
	r := startReplica(t, c)
	for n := range 60 {
		_, err := sendSteps(r, fmt.Sprint(n), randomLog(10*n, uint64(n)), 0)
		noError(t, err)
	}
	students, used := cacheSize(t, r)
	if students < 2 || students > 30 || used < 100_000 || used > 200_000 {
		t.Errorf("%g students take %g bytes", students, used)
	}
}

// P(correct) never rises with a later date, and the response says when the pause is longer than the training data
// supports.
func TestPrediction_NeverRisesWithLaterDate(t *testing.T) {
	r := startReplica(t, storeModel(t, ofClocks).config(t))
	log := randomLog(50, 5)
	last := log[len(log)-1].Answered / 1000
	const day = 24 * 3600 * 1000
	before := map[string]float64{}
	for _, days := range []int64{0, 1, 3, 9, 20, 50, 100} {
		q := wire.StepRequest{Student: "ada", Attempts: log, At: last + days*day, Planned: true, Ask: []wire.Question{{Skill: log[0].Skill, Item: "2"}}}
		text, err := json.Marshal(q)
		noError(t, err)
		reply := post(t, r, "/v1/step", "application/json", string(text))
		var v wire.StepReply
		noError(t, json.Unmarshal([]byte(reply.body), &v))
		v.P["item 2"] = v.Asked[0]
		for skill, p := range v.P {
			if was, ok := before[skill]; ok && p > was {
				t.Errorf("%s rises from %g to %g after %d days", skill, was, p, days)
			}
			before[skill] = p
		}
		if v.Beyond != (days*day > 1e9) {
			t.Errorf("after %d days beyond the data: %t", days, v.Beyond)
		}
	}
}

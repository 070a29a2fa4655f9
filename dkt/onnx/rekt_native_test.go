package onnx_test

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"cohort/dkt/checkpoint"
	"cohort/dkt/onnx"
	"cohort/kernels"
	"cohort/kernels/rekt"
)

// memory is the window length of the rekt test models. It is the smallest length at which the state is reset after
// every window (see rekt.Windows).
const memory = 501

// lasting names the test model that carries its states and has default forgetting.
const lasting = "corrected and lasting with floor"

// rektModel is a model of kind rekt.
type rektModel struct {
	*kernels.Params
	checkpoint.Model
}

// rektModels returns test models for each value of Shape.Clocks, with Shape.Floor, with the student correction, and
// without items. Noise is added to the weights, because some are initialised to 0.
func rektModels() map[string]rektModel {
	all := map[string]rektModel{}
	for name, c := range map[string]struct{ items, hidden, clocks int }{
		"no clock": {20, 32, rekt.NoClock}, "one clock": {20, 32, rekt.OneClock}, "two clocks": {20, 32, rekt.TwoClocks},
		"wide without items": {0, 64, rekt.TwoClocks}, "floor": {20, 32, rekt.TwoClocks}, "skills only": {0, 32, rekt.OneClock},
		"corrected": {20, 32, rekt.NoClock}, "corrected with floor": {20, 32, rekt.TwoClocks},
		lasting: {20, 32, rekt.TwoClocks},
	} {
		s := rekt.NewShape(6, c.items, c.hidden)
		s.Clocks, s.Floor = c.clocks, strings.HasSuffix(name, "floor")
		m, random := rektModel{kernels.InitParams(s, 42), checkpoint.Model{Skills: skills(s.Skills)}}, rand.New(rand.NewPCG(1, 2))
		m.SkillsOnly = name == "skills only"
		if strings.HasPrefix(name, "corrected") {
			m.CorrectsStudents = true
			m.UntrainedSkills = []int32{2}
		}
		if name == lasting {
			m.CarriesStates = true
			m.DefaultForgetting = &kernels.DefaultForgetting{Student: 7200e3, Skill: 86400e3, Item: -1, HalfLife: 60 * 86400e3}
		}
		for k := range m.Data {
			m.Data[k] += 0.3 * (random.Float32() - 0.5)
		}
		for k := range c.items {
			m.Items = append(m.Items, itemName(k))
			m.Questions = append(m.Questions, checkpoint.Question{Item: itemName(2 * k), Excess: int64(k-9) << 28, Variance: 1 << 30})
		}
		all[name] = m
	}
	return all
}

func itemName(k int) string { return fmt.Sprintf("é%d", k) }

func (m rektModel) export(t *testing.T) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := onnx.WriteModel(&b, m.Params, m.Model, memory, nil); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// call holds the graph's inputs other than the state. Nil inputs are left out.
type call struct {
	Skill    []string `json:"skill,omitempty"`
	Item     []string `json:"item,omitempty"`
	Correct  []int64  `json:"correct,omitempty"`
	Time     []int64  `json:"time_us,omitempty"`
	Elapsed  []int64  `json:"elapsed_ms,omitempty"`
	Together []int64  `json:"together,omitempty"`
	AskSkill []string `json:"ask_skill,omitempty"`
	AskItem  []string `json:"ask_item,omitempty"`
	AskTime  int64    `json:"ask_time_us,omitempty"`
	Planned  bool     `json:"planned,omitempty"`
}

// student returns n answers that cover the edge cases of a log: unknown skills and items, unnamed items, items named
// like a skill, pauses in each bucket and on the boundaries, and unknown times. It also includes pages (answers
// submitted together), one of which spans a state reset.
func student(n int) (c call) {
	random, now := rand.New(rand.NewPCG(uint64(n), 0)), int64(1_700_000_000_000)
	pauses := append(rekt.PauseBounds(rekt.TwoClocks), 1, 500, 2000, 5000)
	for k := range n {
		elapsed, page := int64(random.IntN(3)*random.IntN(9000)), int64(0)
		if k%50 >= 47 || k%50 < 4 {
			page = int64(k+3)/50 + 1
		}
		if random.IntN(8) > 0 {
			now += pauses[random.IntN(len(pauses))] - int64(random.IntN(2)) + elapsed
		}
		time := now*1000 + 999
		if random.IntN(20) == 0 {
			time = math.MinInt64 * int64(k%2)
		}
		item := itemName(random.IntN(1 + random.IntN(80)))
		if random.IntN(8) == 0 {
			item = []string{"", skills(1)[0]}[random.IntN(2)]
		}
		c.Skill, c.Item = append(c.Skill, skills(8)[random.IntN(1+random.IntN(8))]), append(c.Item, item)
		c.Correct, c.Time = append(c.Correct, int64(random.IntN(2))), append(c.Time, time)
		c.Elapsed, c.Together = append(c.Elapsed, elapsed), append(c.Together, page)
	}
	c.AskSkill, c.AskTime = skills(8), (now+5000)*1000
	c.AskItem = []string{itemName(0), "", itemName(1), itemName(30), "new", itemName(2), "", itemName(4)}
	return c
}

// students returns histories with various inputs left out.
func students() map[string]call {
	planned, later, bare, timed := student(40), student(41), student(42), student(43)
	planned.Planned = true
	later.Planned, later.AskTime = true, later.AskTime+30*86400e6
	timed.Elapsed, timed.Together, timed.AskTime = nil, nil, 0
	return map[string]call{
		"none": {}, "one": student(1), "a full memory": student(memory), "long": student(memory + 160), "planned": planned,
		"a month later": later, "skills alone": {Skill: bare.Skill, Correct: bare.Correct}, "times alone": timed,
	}
}

// joins reports whether answer k was submitted together with the previous one.
func (c call) joins(k int) bool {
	if k > 0 && c.Together != nil && c.Together[k] > 0 && c.Together[k-1] > 0 {
		return c.Together[k] == c.Together[k-1]
	}
	return k > 0 && c.Time != nil && c.Time[k] > 0 && c.Time[k] == c.Time[k-1]
}

// steps splits a history into one call per group of answers submitted together, plus a final call with the questions.
func (c call) steps() (all []call) {
	for from, to := 0, 1; from < len(c.Skill); to++ {
		if to == len(c.Skill) || !c.joins(to) {
			all = append(all, call{
				Skill: part(c.Skill, from, to), Item: part(c.Item, from, to), Correct: part(c.Correct, from, to),
				Time: part(c.Time, from, to), Elapsed: part(c.Elapsed, from, to), Together: part(c.Together, from, to), AskSkill: skills(1),
			})
			from = to
		}
	}
	return append(all, call{AskSkill: c.AskSkill, AskItem: c.AskItem, AskTime: c.AskTime, Planned: c.Planned})
}

func part[T any](all []T, from, to int) []T { return all[min(from, len(all)):min(to, len(all))] }

// entry returns all[k], or the zero value if the input is left out.
func entry[T any](all []T, k int) (v T) {
	if k < len(all) {
		v = all[k]
	}
	return v
}

// nativeReKT predicts with the Go kernels, as model servers do.
type nativeReKT struct {
	rektModel
	*rekt.Lane
	unknown map[string]int64 // ids assigned to names that the model does not know
}

func (n nativeReKT) number(name string, names []string, first int64) int64 {
	if k := slices.Index(names, name); k >= 0 {
		return first + int64(k)
	}
	if n.unknown[name] == 0 {
		n.unknown[name] = -1 - int64(len(n.unknown))
	}
	return n.unknown[name]
}

func (n nativeReKT) question(skill, item string) rekt.Answer {
	q := rekt.Answer{Skill: n.number(skill, n.Skills, 0)}
	if item != "" && !n.SkillsOnly {
		q.Item = n.number(item, n.Items, 1)
	}
	return q
}

func (n nativeReKT) probability(logit float32, item string) float64 {
	if k := slices.IndexFunc(n.Questions, func(q checkpoint.Question) bool { return q.Item == item }); k >= 0 {
		logit += n.Questions[k].Correction()
	}
	return float64(kernels.Sigmoid(logit))
}

// native returns the expected outputs p_before and p for a whole history, with -1 in place of NaN.
func (m rektModel) native(t *testing.T, c call) [][]float64 {
	t.Helper()
	predictor, err := rekt.NewPredictor(m.ServedWeights(m.Params), "")
	if err != nil {
		t.Fatal(err)
	}
	n := nativeReKT{m, rekt.NewLane(predictor), map[string]int64{}}
	if m.DefaultForgetting != nil {
		n.SetDefaultForgetting(*m.DefaultForgetting)
	}
	var before, after []float64
	remembered, known, at := &rekt.Memory{}, &rekt.Memory{}, c.AskTime/1000
	observes := false
	for k, skill := range c.Skill {
		a := n.question(skill, entry(c.Item, k))
		if a.Right, a.Answered = c.Correct[k] == 1, max(entry(c.Time, k), 0)/1000; c.Time == nil {
			a.Answered = 1
		}
		if a.Asked = a.Answered; a.Answered != 0 && m.Params.Shape.Clocks == rekt.TwoClocks {
			a.Asked -= entry(c.Elapsed, k)
		}
		if m.CarriesStates {
			n.Trim(remembered, memory)
		} else if k%memory == 0 {
			remembered = &rekt.Memory{}
			observes = false
		}
		if !c.joins(k) {
			known = remembered.Frozen()
			observes = m.CorrectsStudents && len(known.Answers) > 0
		}
		logit, uncorrected := n.Predict(known, a)
		before = append(before, -1)
		if len(known.Answers) > 0 {
			before[k] = n.probability(logit, entry(c.Item, k))
		}
		if observes {
			remembered.Observe(float32(n.probability(uncorrected, entry(c.Item, k))), a.Right)
		}
		if n.Add(remembered, a); c.AskTime == 0 {
			at = a.Answered
		}
	}
	if c.AskSkill == nil {
		c.AskSkill = m.Skills
	}
	for k, skill := range c.AskSkill {
		q := n.question(skill, entry(c.AskItem, k))
		q.Asked, q.Planned = at, c.Planned
		after = append(after, n.probability(n.Ask(remembered, q), entry(c.AskItem, k)))
	}
	return [][]float64{before, after}
}

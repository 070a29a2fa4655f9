package rekt

import (
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"weak"

	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/seedtest"
	"cohort/kernels"
	"cohort/kernels/vector"
)

// answerAt returns answer t of a sequence as an Answer.
func answerAt(s kernels.Shape, q *kernels.Sequence, t int) Answer {
	a := Answer{Skill: int64(q.In[0]) % int64(s.Skills), Item: int64(q.Items[t])}
	if t > 0 {
		a.Skill = int64(q.Ask[t-1])
	}
	if t < len(q.In) {
		a.Right = int(q.In[t]) >= s.Skills
	}
	if int(a.Item) > s.Items {
		a.Item = -a.Item
	}
	if s.Clocks != NoClock {
		a.Asked, a.Answered = q.Asked[t], q.Answered[t]
	}
	return a
}

// A later date never has a higher probability than an earlier one, for any weights and history.
func TestPrediction_NeverRisesWithIdleTime(t *testing.T) {
	s := clocked(NewShape(5, 6, 32), TwoClocks)
	histories, lower := 10_000, 0
	if testing.Short() {
		histories = 1000
	}
	seed := seedtest.Seed(t)
	r := rand.New(rand.NewPCG(seed, 0))
	const day = int64(24 * 3600 * 1000)
	var lane *Lane
	for n, q := range withClocks(drawn(s, histories, 12)) {
		if n%100 == 0 {
			predictor, err := NewPredictor(begun(s, r.Uint32()), "")
			ok(t, err)
			lane = NewLane(predictor)
		}
		m := &Memory{}
		for step := range q.In {
			lane.Add(m, answerAt(s, &q, step))
		}
		now := slices.Max(q.Answered)
		first := now + int64(float64(day)*math.Pow(365, r.Float64())) // log-uniform between a day and a year
		last := first + r.Int64N(now+366*day-first)
		ask := Answer{Skill: r.Int64N(5), Item: r.Int64N(7), Asked: first, Planned: true}
		early := lane.Ask(m, ask)
		ask.Asked = last
		late := lane.Ask(m, ask)
		if late > early {
			t.Fatalf("history %d: the logit is %g after %d days, and %g after %d", n, early, (first-now)/day, late, (last-now)/day)
		}
		if late < early {
			lower++
		}
	}
	if lower < histories/4 {
		t.Errorf("only %d of %d students forget anything", lower, histories)
	}
}

// Adding answers one at a time gives predictions that are bit-identical to the training engine's.
func TestPrediction_StepByStepMatchesTrainingEngine(t *testing.T) {
	for clocks := range TwoClocks + 1 {
		t.Run(fmt.Sprint(clocks, "-clocks"), func(t *testing.T) { compareWithTraining(t, clocked(NewShape(9, 12, 32), clocks)) })
	}
	t.Run("floor", func(t *testing.T) { compareWithTraining(t, floored(NewShape(9, 12, 32))) })
}

func compareWithTraining(t *testing.T, s kernels.Shape) {
	t.Helper()
	seqs, p := withClocks(drawn(s, 12, 60)), begun(s, 5)
	for _, path := range vector.Paths() {
		if path == vector.Portable || testing.Short() {
			seqs = seqs[:2] // shorten the test for the slow portable path; it runs last, so no other path is affected
		}
		e := open(t, s, Options{Path: path})
		ok(t, e.Load(p))
		predictor, err := NewPredictor(p, path)
		ok(t, err)
		lane := NewLane(predictor)
		for k := range seqs {
			if k == len(seqs)/2 {
				lane.CacheInputs() // must not change the results
			}
			q := &seqs[k]
			want, bySkill := make([]float32, len(q.In)), make([]float32, len(q.In))
			ok(t, e.Logits([]kernels.Sequence{*q}, [][]float32{want}))
			e.HideItems(true)
			ok(t, e.Logits([]kernels.Sequence{*q}, [][]float32{bySkill}))
			e.HideItems(false)
			m, earlier, asked := &Memory{}, &Memory{}, lane.Ask(&Memory{}, Answer{Skill: 1})
			all := make([]float32, s.Skills)
			for step := range q.In {
				if step%5 == 0 {
					earlier, asked = m, lane.Ask(m, Answer{Skill: 1})
					m = m.Clone()
					if k%2 == 0 {
						m.KeepItems() // must not change the results
					}
				}
				lane.Add(m, answerAt(s, q, step))
				if len(earlier.Answers) != step-step%5 || lane.Ask(earlier, Answer{Skill: 1}) != asked {
					t.Fatal("a memory has changed with its clone")
				}
				if got := lane.Ask(m, answerAt(s, q, step+1)); got != want[step] {
					t.Fatalf("%s: sequence %d, answer %d: %g, want %g", path, k, step+1, got, want[step])
				}
				next := answerAt(s, q, step+1)
				if lane.AskAllAt(m, next, all); all[next.Skill] != bySkill[step] {
					t.Fatalf("%s: sequence %d, answer %d by its skill: %g, want %g", path, k, step+1, all[next.Skill], bySkill[step])
				}
				if step%9 != 0 {
					continue
				}
				for skill, z := range all {
					if one := lane.Ask(m, Answer{Skill: int64(skill), Asked: next.Asked}); one != z {
						t.Fatalf("%s: skill %d alone is %g, with all others %g", path, skill, one, z)
					}
				}
			}
		}
	}
}

// A question by skill alone matches the contract's result for a question without an item. Ask and AskAll also agree for
// a student without answers.
func TestPrediction_BySkillEqualsQuestionWithoutItem(t *testing.T) {
	s := NewShape(5, 6, 32)
	p := begun(s, 6)
	predictor, err := NewPredictor(p, "")
	ok(t, err)
	lane := NewLane(predictor)
	for _, q := range drawn(s, 10, 20) {
		m := &Memory{}
		for step := range q.In {
			lane.Add(m, answerAt(s, &q, step))
		}
		last := len(q.In)
		q.Items = append(slices.Clone(q.Items[:last]), 0)
		c := &contract{shape: s, p: viewOf(s, p.Data)}
		want := c.forward(q)[last-1]
		if got := lane.Ask(m, Answer{Skill: int64(q.Ask[last-1])}); got != want {
			t.Errorf("sequence %d: %g, want %g", q.ID, got, want)
		}
	}
	all := make([]float32, s.Skills)
	lane.AskAll(&Memory{}, all)
	for skill, z := range all {
		if one := lane.Ask(&Memory{}, Answer{Skill: int64(skill)}); one != z || !kernels.Finite(z) {
			t.Errorf("a new student's skill %d is %g alone, %g with the others", skill, one, z)
		}
	}
}

func TestLane_SigmoidsMatchScalarSigmoid(t *testing.T) {
	for _, path := range vector.Paths() {
		predictor, err := NewPredictor(kernels.InitParams(NewShape(5, 6, 32), 1), path)
		if err != nil {
			t.Fatal(err)
		}
		lane := NewLane(predictor)
		for _, first := range []float32{0, -math.MaxFloat32, 1e-40, float32(math.Inf(1))} {
			for _, n := range []int{1, 4001, 16, 136} {
				z := []float32{first}
				for k := 1; k < n; k++ {
					z = append(z, float32(2*k-n)*100/float32(n))
				}
				got := slices.Clone(z)
				lane.Sigmoids(got)
				for k := range z {
					if want := kernels.Sigmoid(z[k]); math.Float32bits(got[k]) != math.Float32bits(want) {
						t.Fatalf("%s: of %g it is %g, want %g", path, z[k], got[k], want)
					}
				}
			}
		}
	}
}

// For a skill that the model does not know, the predictions still respond to the student's answers.
func TestPrediction_HandlesUnknownSkillsAndItems(t *testing.T) {
	s := NewShape(5, 6, 32)
	predictor, err := NewPredictor(begun(s, 7), "")
	ok(t, err)
	lane := NewLane(predictor)
	q := Answer{Skill: -77, Item: -1234}
	m := &Memory{}
	first := lane.Ask(m, q)
	lane.Add(m, Answer{Skill: -77, Item: -1234, Right: true})
	then, other := lane.Ask(m, q), lane.Ask(m, Answer{Skill: -78, Item: -1234})
	if first == then || then == other || math.IsNaN(float64(first+then+other)) {
		t.Errorf("%g, then %g, of another skill %g", first, then, other)
	}
	if m.Bytes() < 500 || m.Bytes() > 3000 {
		t.Errorf("%d bytes", m.Bytes())
	}
}

// A clone does not keep its parent Memory alive, even if they still share a skill's state. Otherwise a state would
// retain all of its predecessors.
func TestMemory_CloneDoesNotRetainParent(t *testing.T) {
	s := NewShape(5, 6, 32)
	predictor, err := NewPredictor(begun(s, 7), "")
	ok(t, err)
	lane, m := NewLane(predictor), &Memory{}
	lane.Add(m, Answer{Skill: 1})
	earlier := weak.Make(m)
	m = m.Clone()
	lane.Add(m, Answer{Skill: 2})
	poll.Until(t, "the earlier memory is collected", func() bool {
		runtime.GC()
		return earlier.Value() == nil
	})
	runtime.KeepAlive(m)
}

func BenchmarkAnswer(b *testing.B) {
	s := NewShape(136, 9000, 32)
	predictor, err := NewPredictor(kernels.InitParams(s, 1), "")
	if err != nil {
		b.Fatal(err)
	}
	lane, all := NewLane(predictor), make([]float32, s.Skills)
	seq := realistic(s, 30)
	slices.SortFunc(seq, func(a, b kernels.Sequence) int { return len(b.In) - len(a.In) })
	q, m, at := &seq[0], &Memory{}, 0
	for b.Loop() {
		if at == len(q.In) {
			m, at = &Memory{}, 0
		}
		a := answerAt(s, q, at)
		lane.Ask(m, a)
		lane.Add(m, a)
		lane.AskAll(m, all)
		at++
	}
}

// BenchmarkReplay measures many answers on one item, with and without KeepItems.
func BenchmarkReplay(b *testing.B) {
	predictor, err := NewPredictor(kernels.InitParams(NewShape(136, 9000, 32), 1), "")
	if err != nil {
		b.Fatal(err)
	}
	for _, keeps := range []bool{false, true} {
		for _, n := range []int{100, 1000} {
			b.Run(fmt.Sprintf("keeps=%t/answers=%d", keeps, n), func(b *testing.B) {
				lane := NewLane(predictor)
				for b.Loop() {
					m := &Memory{}
					if keeps {
						m.KeepItems()
					}
					for k := range n {
						a := Answer{Skill: 1, Item: 1, Right: k%3 == 0}
						lane.Ask(m, a)
						lane.Add(m, a)
					}
				}
			})
		}
	}
}

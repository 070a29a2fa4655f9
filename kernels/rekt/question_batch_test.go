package rekt

import (
	"math/rand/v2"
	"slices"
	"testing"

	"cohort/kernels"
	"cohort/kernels/vector"
)

func TestBatches_MatchSingleCallsOnEveryPath(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for variant, clocks := range []int{NoClock, OneClock, TwoClocks, TwoClocks} {
		s := NewShape(3, 4, 32)
		s.Clocks = clocks
		s.Floor = variant%2 == 1
		params := kernels.InitParams(s, 1)
		for k := range params.Data {
			params.Data[k] += (r.Float32() - 0.5) / 4
		}
		answers := make([]Answer, 40)
		now := int64(1e12)
		for k := range answers {
			now += 1 << r.IntN(34)
			answers[k] = Answer{Skill: r.Int64N(5) - 2, Item: r.Int64N(7) - 2, Right: r.IntN(2) == 0}
			if k%9 > 0 {
				answers[k].Asked = now - 500
				answers[k].Answered = now
			}
		}
		for _, path := range vector.Paths() {
			p, err := NewPredictor(params, path)
			if err != nil {
				t.Fatal(err)
			}
			l := NewLane(p)
			l.SetDefaultForgetting(kernels.DefaultForgetting{HalfLife: 1e9})
			if got, want := askInBatch(l, answers), askSingly(l, answers); !slices.Equal(got, want) {
				t.Errorf("%s, %+v: got %v, want %v", path, s, got, want)
			}
		}
	}
}

const fixedCorrection = -0.1

func askSingly(l *Lane, answers []Answer) (logits []float32) {
	m := &Memory{errors: studentErrors{correction: fixedCorrection}}
	for _, a := range answers {
		logits = append(logits, l.Ask(m, a))
		l.Add(m, a)
		logits = append(logits, l.Ask(m, Answer{Skill: a.Skill, Asked: a.Answered}))
		for _, pause := range pauses {
			logits = append(logits, l.Ask(m, Answer{Skill: a.Skill, Asked: a.Answered + pause, Planned: true}))
		}
	}
	return logits
}

func askInBatch(l *Lane, answers []Answer) (logits []float32) {
	m := &Memory{}
	m.KeepItems()
	batch := NewAnswerBatch(l)
	batch.Load(answers)
	questions := NewQuestionBatch(l, 3*len(answers))
	handles := make([]struct{ before, after, planned int }, len(answers))
	for k := range answers {
		handles[k].before = questions.Add(m, &answers[k])
		batch.Add(m, k)
		handles[k].after, handles[k].planned = questions.AddLastSkill(m)
	}
	questions.Compute()
	for k, h := range handles {
		logits = append(logits, questions.Logit(h.before, fixedCorrection), questions.Logit(h.after, fixedCorrection))
		for _, pause := range pauses {
			logits = append(logits, questions.LogitAfter(h.planned, fixedCorrection, answers[k].Answered, pause))
		}
	}
	return logits
}

func TestPauseLength_CountsTheBoundsThatAPauseReaches(t *testing.T) {
	edges := slices.Clone(pauses[:])
	for bit := range 62 {
		edges = append(edges, 1<<bit)
	}
	for _, edge := range edges {
		for _, pause := range []int64{-edge, edge - 1, edge} {
			reached, _ := slices.BinarySearch(pauses[:], pause+1)
			if got := pauseLength(TwoClocks, 7, 7+pause); got != shortPause+reached {
				t.Errorf("%d ms: got bucket %d, want %d", pause, got, shortPause+reached)
			}
		}
	}
}

package rekt

import (
	"testing"

	"cohort/kernels"
)

// timedWeights returns the initial weights of a model with bounded forgetting.
func timedWeights() *kernels.Params {
	s := NewShape(4, 9, 32)
	s.Clocks = OneClock
	s.Floor = true
	return kernels.InitParams(s, 1)
}

func laneOf(t *testing.T, p *kernels.Params) *Lane {
	t.Helper()
	predictor, err := NewPredictor(p, "")
	if err != nil {
		t.Fatal(err)
	}
	return NewLane(predictor)
}

func TestTrim_ChangesOnlyPredictionsOfItemsWithoutRemainingAnswers(t *testing.T) {
	t.Parallel()
	const capacity = 20
	lane := laneOf(t, timedWeights())
	whole, trimmed := &Memory{}, &Memory{}
	old := Answer{Skill: 3, Item: -1, Answered: 1, Right: true}
	lane.Add(whole, old)
	lane.Add(trimmed, old)
	for k := range int64(200) {
		if k%13 == 0 {
			trimmed = trimmed.Clone()
		}
		if k%26 == 0 {
			trimmed.KeepItems()
		}
		lane.Trim(trimmed, capacity)
		now := (k + 1) * 3600e3
		a := Answer{Skill: k % 3, Item: k % 7, Asked: now, Answered: now, Right: k%5 > 0}
		for _, q := range []Answer{a, {Skill: old.Skill, Asked: now}} {
			if got, want := lane.Ask(trimmed, q), lane.Ask(whole, q); got != want {
				t.Fatalf("answer %d, question %+v: got %v, want %v", k, q, got, want)
			}
		}
		for _, m := range []*Memory{whole, trimmed} {
			lane.Add(m, a)
			m.Observe(0.5, a.Right)
		}
	}
	if got, want := lane.Ask(trimmed, old), lane.Ask(whole, Answer{Skill: old.Skill, Item: -2}); got != want {
		t.Errorf("got %v for the oldest item, want %v as for a new item", got, want)
	}
}

func TestTrim_BoundsAMemoryOfEverNewSkills(t *testing.T) {
	t.Parallel()
	const capacity = 20
	lane := laneOf(t, timedWeights())
	m := &Memory{}
	for k := range int64(2 * maxUnknownSkills) {
		lane.Trim(m, capacity)
		lane.Add(m, Answer{Skill: -k})
	}
	if len(m.skills) > maxUnknownSkills+capacity || m.findSkill(0) < 0 {
		t.Errorf("got %d skills, want at most %d, including the known skill", len(m.skills), maxUnknownSkills+capacity)
	}
}

package main

import (
	"math"
	"math/rand/v2"
	"slices"
)

// forgettingWorld has gradual skills in three chains. Each skill has a half-life, which spaced recall lengthens.
// Items of medium difficulty teach most, which favours a policy that chooses items.
func forgettingWorld() *world {
	difficulty := forgettingDifficulty()
	return &world{
		name:  "forgetting",
		items: len(difficulty[0]),
		prerequisites: prerequisites(len(difficulty), func(skill int) []int {
			if skill < 3 {
				return nil
			}
			return []int{skill - 3}
		}),
		newStudent: func(w *world, random *rand.Rand) student { return newForgettingStudent(w, difficulty, random) },
	}
}

// A fadingSkill is a level between 0 and 1 that decays after the last practice.
type fadingSkill struct {
	peak     float64 // the level right after the last practice
	halfLife float64 // in days
	last     int64   // 0 before the first practice
}

// kept is the fraction of the peak that remains.
func (f fadingSkill) kept(now int64) float64 {
	if f.last == 0 {
		return 1
	}
	return math.Exp2(-float64(now-f.last) / day / f.halfLife)
}

func (f fadingSkill) level(now int64) float64 { return f.peak * f.kept(now) }

type forgettingStudent struct {
	world      *world
	difficulty [][]float64
	random     *rand.Rand
	ability    float64
	skills     []fadingSkill
}

func newForgettingStudent(w *world, difficulty [][]float64, random *rand.Rand) student {
	s := &forgettingStudent{world: w, difficulty: difficulty, random: random, ability: 0.5 * random.NormFloat64()}
	for range w.skills() {
		s.skills = append(s.skills, fadingSkill{peak: 0.3 * random.Float64(), halfLife: 45})
	}
	return s
}

func (s *forgettingStudent) knows(skill int, now int64) bool {
	return s.skills[skill].level(now) >= 0.7
}

func (s *forgettingStudent) ready(skill int, now int64) bool {
	return !slices.ContainsFunc(s.world.prerequisites[skill], func(before int) bool { return s.skills[before].level(now) < 0.5 })
}

func (s *forgettingStudent) answer(skill, item int, now int64) bool {
	state := &s.skills[skill]
	level := state.level(now)
	solves := sigmoid(4.5*level + s.ability - 1.5 - s.difficulty[skill][item])
	correct := s.random.Float64() < 0.05+0.92*solves

	rate := 0.17 * math.Exp(s.ability/2) * (0.4 + 2.4*solves*(1-solves))
	if !s.ready(skill, now) {
		rate /= 5
	}
	if correct {
		state.halfLife *= 1.06 + 15*(1-state.kept(now))
	}
	relearned := level + 0.7*(state.peak-level)
	state.peak = relearned + (1-relearned)*rate
	state.last = now
	return correct
}

// forgettingDifficulty returns normal draws with a standard deviation of 0.9, by skill and item.
func forgettingDifficulty() [][]float64 {
	return [][]float64{
		{
			-0.22, 0.18, 1.09, 0.26, -0.15, 0.51, -0.89, -0.97, -1.69, -2.24, 0.54, 0.22, -0.56, 0.56, 0.46,
			0.14, -0.20, -0.64, -0.17, 1.14, 0.18, -0.39, -0.65, -0.96, -0.08, 2.69, 1.13, -0.83, 0.67, -1.61,
		},
		{
			-0.23, -0.02, 0.22, 0.63, -0.67, 0.18, 0.15, 0.85, -0.86, -1.08, 0.50, -0.53, 0.49, -0.31, 1.17,
			0.09, 0.19, -0.89, -0.65, -0.99, -0.29, 0.60, -1.12, -0.36, -0.04, -0.78, 0.33, -0.37, -0.53, -0.48,
		},
		{
			-0.93, -0.22, -1.05, 0.21, -0.84, 0.80, -0.65, -0.45, -1.23, -0.74, -0.95, -0.52, 0.06, 0.45, 0.46,
			0.53, 0.07, 0.04, 2.17, 0.06, -1.49, -0.54, -0.75, -0.80, 0.82, -0.47, 0.96, -0.15, -1.94, 0.94,
		},
		{
			-0.14, 1.14, 0.72, -0.84, -0.14, 0.20, 0.28, 0.42, 0.21, -0.99, 1.03, -0.61, 0.07, 0.87, -0.34,
			0.05, -1.62, 0.92, -1.56, 0.31, -1.29, 0.28, 0.55, -1.24, 0.30, 1.90, -0.53, 0.50, -1.46, 0.31,
		},
		{
			-1.34, 0.65, 0.37, -0.13, -1.52, -0.21, -1.03, 0.88, -1.37, -1.21, 0.36, -2.48, -0.49, 0.12, 0.01,
			-1.00, 1.08, -0.84, 0.16, -0.50, 0.43, 0.38, -0.74, -0.77, 0.14, 0.37, 1.21, -1.61, 0.82, 1.45,
		},
		{
			0.25, -0.12, -0.47, -0.44, -0.12, 1.60, 0.78, 0.19, -0.94, 0.67, -0.28, -0.38, -0.44, 0.03, 0.96,
			0.36, 1.05, 0.20, 1.08, -0.97, 0.65, -0.95, -0.13, -0.66, -0.63, -0.31, 1.19, 0.50, -0.66, 0.52,
		},
		{
			0.07, 0.46, -0.67, -1.59, 0.75, 1.65, -0.43, -2.17, -0.62, -0.28, -0.79, 0.26, -0.32, 0.35, -1.36,
			-0.56, 1.41, 0.45, -1.09, -0.25, 0.57, -0.49, 0.74, 0.95, -0.36, -0.22, -0.36, -1.28, -0.70, -2.20,
		},
		{
			-0.55, -0.90, 0.77, -1.20, -0.54, 0.33, 1.05, -0.19, -0.34, 0.03, 0.25, -0.08, 1.18, 0.59, -0.99,
			-0.62, 0.59, 1.65, 0.35, -0.47, -1.33, 1.19, 0.47, 0.18, -0.42, 0.73, 0.27, 0.69, 1.18, -0.22,
		},
		{
			0.59, -0.14, 0.79, 0.24, -2.07, -0.04, 1.62, -0.18, -0.43, -0.86, 0.15, 2.30, 0.85, 0.23, -0.38,
			0.07, 2.03, 0.20, 1.38, -1.47, 0.56, -0.65, 0.99, 0.87, 0.27, 1.66, 0.82, 0.70, 0.62, -3.51,
		},
		{
			-0.45, 0.21, 0.08, 0.01, 0, 0.35, 0.53, 1.19, 0.84, -0.74, -0.44, -1.01, 0.54, -0.83, -0.20,
			-0.68, -0.06, -0.59, -1.07, -0.59, -0.51, 0.67, 0.56, 0.18, 0.88, -0.84, -0.22, -1.55, -0.96, -1.93,
		},
		{
			-0.17, -0.96, 0.15, 1.57, -0.11, 0.40, -0.55, -0.49, 0.86, -0.14, 0.84, 0.60, 0.72, 0.36, 0.65,
			0.03, -0.25, -1.16, -1.26, -0.07, -0.15, -0.39, 1.15, 0.19, -0.36, -0.42, 0.29, 0.76, 1.31, 0.04,
		},
		{
			0.83, -1.18, 0.22, 2.49, 0.76, -1.53, 0.89, 0.05, -0.10, -0.96, -0.66, -0.15, 0.43, 0.24, 1.69,
			-0.57, -0.88, 0.41, 0.47, -0.66, -0.39, -0.94, 1.53, -0.87, -1.13, -0.07, -0.65, -0.85, 1.15, -0.75,
		},
	}
}

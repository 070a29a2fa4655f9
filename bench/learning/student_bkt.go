package main

import (
	"math"
	"math/rand/v2"
	"slices"
)

// bktWorld has all-or-none skills, as in Bayesian knowledge tracing. Its skills form units of three, and each skill
// builds on one or two skills of the previous unit. Learning is ten times slower without them. Nobody forgets.
func bktWorld() *world {
	skills := bktSkills()
	return &world{
		name:  "bkt",
		items: 20,
		prerequisites: prerequisites(len(skills), func(skill int) []int {
			switch {
			case skill < 3:
				return nil
			case skill%3 == 0:
				return []int{skill - 3}
			}
			return []int{skill - 3, skill - 4}
		}),
		newStudent: func(w *world, random *rand.Rand) student { return newBKTStudent(w, skills, random) },
	}
}

type bktSkill struct{ guess, slip, learn float64 }

// bktSkills returns uniform draws: guess from 0.1 to 0.3, slip from 0.05 to 0.12, and learn from 0.1 to 0.25.
func bktSkills() []bktSkill {
	return []bktSkill{
		{0.257, 0.113, 0.234},
		{0.244, 0.099, 0.168},
		{0.118, 0.054, 0.219},
		{0.270, 0.091, 0.177},
		{0.179, 0.060, 0.234},
		{0.204, 0.067, 0.135},
		{0.247, 0.085, 0.239},
		{0.286, 0.091, 0.214},
		{0.106, 0.102, 0.114},
		{0.156, 0.079, 0.225},
		{0.157, 0.087, 0.170},
		{0.176, 0.060, 0.245},
		{0.151, 0.055, 0.112},
		{0.219, 0.066, 0.206},
		{0.272, 0.068, 0.241},
		{0.260, 0.065, 0.113},
		{0.252, 0.088, 0.108},
		{0.120, 0.117, 0.219},
	}
}

type bktStudent struct {
	world  *world
	skills []bktSkill
	random *rand.Rand
	speed  float64
	// slowdown divides the chance of learning a skill whose prerequisites are unknown.
	slowdown float64
	known    []bool
}

func newBKTStudent(w *world, skills []bktSkill, random *rand.Rand) student {
	prior := 0.6 * random.Float64()
	speed := math.Exp(0.35 * random.NormFloat64())
	s := &bktStudent{world: w, skills: skills, random: random, speed: speed, slowdown: 10, known: make([]bool, w.skills())}
	for skill := range s.known {
		s.known[skill] = s.ready(skill, 0) && random.Float64() < prior
	}
	return s
}

func (s *bktStudent) knows(skill int, _ int64) bool { return s.known[skill] }

func (s *bktStudent) ready(skill int, _ int64) bool {
	return !slices.ContainsFunc(s.world.prerequisites[skill], func(before int) bool { return !s.known[before] })
}

func (s *bktStudent) answer(skill, _ int, now int64) bool {
	rates := s.skills[skill]
	chance := rates.guess
	if s.known[skill] {
		chance = 1 - rates.slip
	}
	correct := s.random.Float64() < chance
	learn := rates.learn * s.speed
	if !s.ready(skill, now) {
		learn /= s.slowdown
	}
	if s.random.Float64() < learn {
		s.known[skill] = true
	}
	return correct
}

package main

import (
	"math"
	"math/rand/v2"
)

// The worlds in this file have all-or-none skills in three strands. Learning is five times slower without the strand's
// previous skill.

// guessingWorld alternates between skills with four options and skills with true/false questions.
func guessingWorld() *world {
	w := &world{name: "guessing", items: 20, prerequisites: prerequisites(30, previousInStrand)}
	content := seeded("guessing skills")
	var skills []bktSkill
	for skill := range w.skills() {
		options := uint8(4 - 2*(skill%2))
		w.options = append(w.options, options)
		skills = append(skills, bktSkill{guess: 1 / float64(options), slip: drawBetween(content, 0.04, 0.1), learn: drawBetween(content, 0.1, 0.22)})
	}
	w.newStudent = func(w *world, random *rand.Rand) student {
		prior := drawBetween(random, 0, 0.4)
		s := newStrandStudent(w, skills, random, 0.4)
		for skill := range s.known {
			s.known[skill] = s.ready(skill, 0) && random.Float64() < prior
		}
		return s
	}
	return w
}

// placedWorld is a long course. A student joins it knowing the first 30 to 70 %, apart from a few gaps.
func placedWorld() *world {
	w := &world{name: "placed", items: 5, prerequisites: prerequisites(200, previousInStrand), horizons: []int{500}}
	content := seeded("placed skills")
	var skills []bktSkill
	for range w.skills() {
		skills = append(skills, bktSkill{guess: drawGuess(content), slip: drawBetween(content, 0.05, 0.12), learn: drawBetween(content, 0.12, 0.3)})
	}
	w.newStudent = func(w *world, random *rand.Rand) student {
		frontier := 60 + random.IntN(81)
		s := newStrandStudent(w, skills, random, 0.35)
		for skill := range s.known {
			isException := random.Float64() < 0.03
			s.known[skill] = (skill < frontier) != isException
		}
		return s
	}
	return w
}

// drawGuess returns the chance of guessing on a skill. Most answers are typed, and the others have four, three or two options.
func drawGuess(random *rand.Rand) float64 {
	switch percent := random.IntN(100); {
	case percent < 70:
		return 0.08
	case percent < 81:
		return 0.25
	case percent < 92:
		return 0.33
	}
	return 0.5
}

func previousInStrand(skill int) []int {
	if skill < 3 {
		return nil
	}
	return []int{skill - 3}
}

// newStrandStudent returns a student who knows nothing. deviation is that of the logarithm of the learning speed.
func newStrandStudent(w *world, skills []bktSkill, random *rand.Rand, deviation float64) *bktStudent {
	speed := math.Exp(deviation * random.NormFloat64())
	return &bktStudent{world: w, skills: skills, random: random, speed: speed, slowdown: 5, known: make([]bool, w.skills())}
}

func drawBetween(random *rand.Rand, lo, hi float64) float64 { return lo + (hi-lo)*random.Float64() }

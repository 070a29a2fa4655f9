package main

import (
	"math"
	"math/rand/v2"
)

// factorsWorld follows performance factors analysis: each success and each failure adds to the logit of a skill.
// Its items have four options, of which a student can often exclude one. Its skills form a strict chain: practice
// teaches nothing until the previous skill is half mastered. Nobody forgets.
func factorsWorld() *world {
	content := drawContent("factors", factorsSkills, factorsItems, 0.5, 0.5)
	return &world{
		name:  "factors",
		items: factorsItems,
		prerequisites: prerequisites(factorsSkills, func(skill int) []int {
			if skill == 0 {
				return nil
			}
			return []int{skill - 1}
		}),
		newStudent: func(_ *world, random *rand.Rand) student { return newFactorsStudent(content, random) },
	}
}

const (
	factorsSkills  = 20
	factorsItems   = 12
	factorsGuess   = 0.3
	factorsSlip    = 0.03
	factorsStart   = -1.2 // mean logit before any practice
	factorsSuccess = 0.4  // logit gained from a correct answer
	factorsFailure = 0.2  // logit gained from a wrong answer
	factorsReady   = 0.0  // logit of a prerequisite that permits learning
	factorsKnown   = 1.0  // logit of a known skill
)

type factorsStudent struct {
	*content
	random *rand.Rand
	speed  float64
	logit  []float64
}

func newFactorsStudent(c *content, random *rand.Rand) student {
	s := &factorsStudent{content: c, random: random, speed: math.Exp(0.2 * random.NormFloat64())}
	ability := 0.5 * random.NormFloat64()
	for _, easiness := range s.easiness {
		s.logit = append(s.logit, factorsStart+ability+easiness)
	}
	return s
}

func (s *factorsStudent) knows(skill int, _ int64) bool { return s.logit[skill] >= factorsKnown }

func (s *factorsStudent) ready(skill int, _ int64) bool {
	return skill == 0 || s.logit[skill-1] >= factorsReady
}

func (s *factorsStudent) answer(skill, item int, now int64) bool {
	solves := sigmoid(s.logit[skill] - s.difficulty[skill][item])
	correct := s.random.Float64() < factorsGuess+(1-factorsGuess-factorsSlip)*solves
	gain := factorsFailure
	if correct {
		gain = factorsSuccess
	}
	if s.ready(skill, now) {
		s.logit[skill] += s.speed * gain
	}
	return correct
}

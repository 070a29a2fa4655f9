package main

import (
	"math"
	"math/rand/v2"
)

// memoryWorld follows the ACT-R model of the spacing effect. Each practice leaves a trace that decays by a power law,
// and decays faster if the skill was still active, so massed practice is worth little. Skills are independent,
// answers cannot be guessed, and abilities vary widely. A skill is known if the student would recall it a day later.
func memoryWorld() *world {
	content := drawContent("memory", memorySkills, memoryItems, 0.2, 0.1)
	return &world{
		name:          "memory",
		items:         memoryItems,
		prerequisites: make([][]int, memorySkills),
		newStudent:    func(_ *world, random *rand.Rand) student { return newMemoryStudent(content, random) },
	}
}

const (
	memorySkills     = 24
	memoryItems      = 6
	memoryBaseDecay  = 0.177
	memoryDecayScale = 0.217
	memoryThreshold  = -0.7 // activation at which half of the answers are correct
	memoryNoise      = 0.255
	memoryKnown      = 0.7   // probability of recall of a known skill
	memorySession    = 600   // seconds for which a trace ages at full speed
	memoryRestRate   = 0.025 // rate at which a trace ages afterwards
)

type memoryTrace struct {
	time  int64
	decay float64
}

type memoryStudent struct {
	*content
	random  *rand.Rand
	ability float64
	traces  [memorySkills][]memoryTrace
}

func newMemoryStudent(c *content, random *rand.Rand) student {
	return &memoryStudent{content: c, random: random, ability: 0.4 * random.NormFloat64()}
}

// strength is the sum of the skill's traces. Its logarithm is the activation.
func (s *memoryStudent) strength(skill int, now int64) float64 {
	sum := 0.0
	for _, trace := range s.traces[skill] {
		age := float64(max(now-trace.time, 1))
		age = min(age, memorySession) + memoryRestRate*max(age-memorySession, 0)
		sum += math.Pow(age, -trace.decay)
	}
	return sum
}

func (s *memoryStudent) recall(skill int, strength, difficulty float64) float64 {
	activation := math.Log(strength) + s.ability + s.easiness[skill] - difficulty
	return sigmoid((activation - memoryThreshold) / memoryNoise)
}

func (s *memoryStudent) knows(skill int, now int64) bool {
	return s.recall(skill, s.strength(skill, now+day), 0) >= memoryKnown
}

func (*memoryStudent) ready(int, int64) bool { return true }

func (s *memoryStudent) answer(skill, item int, now int64) bool {
	strength := s.strength(skill, now)
	correct := s.random.Float64() < s.recall(skill, strength, s.difficulty[skill][item])
	s.traces[skill] = append(s.traces[skill], memoryTrace{time: now, decay: memoryBaseDecay + memoryDecayScale*strength})
	return correct
}

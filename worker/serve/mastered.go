package serve

import (
	"cohort/coordinator/wire"
	"cohort/kernels"
	"cohort/kernels/rekt"
)

// addMastered says of each skill whose mastery is wanted whether it is mastered at the time of a question, if the model makes a
// promise.
func (l rektLane) addMastered(r *rektRun, at rekt.Answer) {
	if l.promise == nil {
		return
	}
	r.mastered = make([]string, len(r.mastery))
	for k := range r.mastery {
		m := &r.mastery[k]
		if at.Planned && r.p != nil && m.skill >= 0 && r.state.remembers(m) { // the same question was asked of all skills
			r.mastered[k] = l.promise.Says(m.answers, r.p[m.skill])
		} else {
			r.mastered[k] = l.promise.Says(m.answers, l.bySkillAlone(&r.state, m, at.Asked))
		}
	}
}

// remembers reports whether the memory has an answer on a skill.
func (s *rektState) remembers(m *mastery) bool {
	return m.last >= s.position-uint64(len(s.memory.Answers))
}

// bySkillAlone returns P(correct) of a question on a skill, as the promise was made for it: how quickly the last answers came
// does not matter. For a skill without an answer in this memory, it is the one from the end of the memory before.
func (l rektLane) bySkillAlone(s *rektState, m *mastery, asked int64) float32 {
	if !s.remembers(m) {
		return m.kept
	}
	return kernels.Sigmoid(l.Ask(s.memory, rekt.Answer{Skill: m.skill, Asked: asked, Planned: true}))
}

// sayMastered notes whether the skill of answer k, which was just added, is mastered now, and returns what was noted after the
// answer to it before. Answers in a row on a skill that were given together have that of the first.
func (l rektLane) sayMastered(r *rektRun, k int, m *mastery) (before bool) {
	if l.promise == nil {
		return false
	}
	s := &r.state
	before = m.said
	if n := len(s.memory.Answers); n > 1 && r.joins(k) && s.memory.Answers[n-2].Skill == m.skill {
		before = s.trace[len(s.trace)-1].mastered
	}
	m.said = l.promise.Says(m.answers, l.bySkillAlone(s, m, r.answers[k].Answered)) == wire.Mastered
	return before
}

// keepMastered prepares for the end of a full memory: a student has not lost what he has mastered because a new one begins.
func (l rektLane) keepMastered(s *rektState, most int) {
	if l.promise == nil || len(s.memory.Answers) < most {
		return
	}
	asked := s.memory.Answers[most-1].Answered
	for k := range s.mastery {
		s.mastery[k].kept = l.bySkillAlone(s, &s.mastery[k], asked)
	}
}

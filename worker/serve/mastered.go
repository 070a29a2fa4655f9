package serve

import (
	"cohort/kernels/rekt"
	"cohort/worker/verdict"
)

// addMastered sets the status of each wanted skill at the time of a question, if the model makes a promise.
func (l rektLane) addMastered(r *rektRun, at rekt.Answer) {
	if l.promise == nil {
		return
	}
	r.mastered = make([]string, len(r.mastery))
	for k := range r.mastery {
		r.mastered[k] = r.mastery[k].verdict.Status(l.promise, r.state.clock, at.Asked)
	}
}

// updateVerdict updates the verdict on the skill of answer k, which was just added to the memory. It returns whether the skill
// was mastered just after the previous answer on it. Consecutive answers on a skill that were given together share that result.
func (l rektLane) updateVerdict(r *rektRun, k int, m *mastery) (before bool) {
	if l.promise == nil {
		return false
	}
	s, a := &r.state, r.answers[k]
	before = m.said
	if n := len(s.memory.Answers); n > 1 && r.joins(k) && s.memory.Answers[n-2].Skill == m.skill {
		before = s.trace[len(s.trace)-1].mastered
	}
	s.clock.Advance(a.Answered, r.joins(k))
	m.verdict.Add(l.promise, s.clock, a.Right, func(pause int) float32 { return verdict.Predict(l.Lane, s.memory, pause) })
	m.said = m.verdict.Mastered(s.clock, 0)
	m.earned = m.said || m.earned && a.Right
	return before
}

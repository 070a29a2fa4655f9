package rektmodel

import (
	"cohort/coordinator/student/mastery"
	"cohort/kernels"
	"cohort/kernels/rekt"
)

// judgeSkills decides for each skill in r.mastery whether it is mastered at the time of the given question. If the run
// predicts all skills, it also fills r.learned, which is needed to recommend the next skill.
func (l lane) judgeSkills(r *run, at rekt.Answer) {
	r.judged = make([]mastery.Judgement, len(r.mastery))
	for k := range r.mastery {
		r.judged[k] = r.mastery[k].Verdict.At(l.rule, r.state.clock, at.Asked)
	}
	for k := range r.state.mastery {
		if m := &r.state.mastery[k]; r.p != nil && m.Verdict.Mastered(r.state.clock, at.Asked) {
			r.learned = append(r.learned, m.Skill)
		}
	}
}

// updateVerdict updates the mastery verdict for the skill of answer k, which was just added to the memory. It returns
// whether the skill counted as mastered after the previous answer on that skill. Consecutive answers on one skill that
// were given together get the same result.
func (l lane) updateVerdict(r *run, k int, m *mastery.Skill) (before bool) {
	s := &r.state
	a := r.answers[k]
	before = l.rule.Promises() && m.Verdict.WasMastered()
	if n := len(s.memory.Answers); n > 1 && r.joins(k) && s.memory.Answers[n-2].Skill == m.Skill {
		before = s.trace[len(s.trace)-1].mastered
	}
	s.clock.Advance(a.Answered, r.joins(k))
	answer := mastery.Answer{Skill: a.Skill, Item: a.Item, Correct: a.Right, Retry: r.isRetry(k)}
	m.Verdict.Add(l.rule, s.clock, answer, func(pause int64) float32 {
		return kernels.Sigmoid(l.Ask(s.memory, rekt.Answer{Skill: a.Skill, Asked: a.Answered + pause, Planned: true}))
	})
	return before
}

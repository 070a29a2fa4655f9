package rektmodel

import (
	"slices"

	"cohort/coordinator/student/mastery"
	"cohort/kernels"
	"cohort/kernels/rekt"
	"cohort/worker/model"
)

// judgeSkills decides for each skill in r.mastery whether it is mastered at the time of the given question.
func (l *lane) judgeSkills(r *run, at rekt.Answer) {
	r.judged = make([]mastery.Judgement, len(r.mastery))
	for k := range r.mastery {
		r.judged[k] = r.mastery[k].Verdict.At(l.rule, r.state.clock, at.Asked)
	}
}

// findMastery returns a skill's index in s.mastery, or -1. It first tries the index at which the lane last found the skill.
func (l *lane) findMastery(s *state, skill int64) int {
	hint := &l.masteryHints[uint64(skill)%uint64(len(l.masteryHints))]
	if uint(*hint) >= uint(len(s.mastery)) || s.mastery[*hint].Skill != skill {
		*hint = int32(slices.IndexFunc(s.mastery, func(m *mastery.Skill) bool { return m.Skill == skill }))
	}
	return int(*hint)
}

// askSkillBefore sets added.skill to a mastery that the run may change, before answer k is added to the memory. If the skill is
// new, it asks for the initial level.
func (l *lane) askSkillBefore(r *run, k int, added *addedAnswer) {
	s := &r.state
	a := &r.answers[k]
	index := l.findMastery(s, a.Skill)
	if index < 0 {
		index = len(s.mastery)
		s.mastery = append(s.mastery, mastery.NewSkill(a.Skill, r.given[k].Name))
		added.initial = l.questions.Add(s.memory, &rekt.Answer{Skill: a.Skill, Asked: a.Asked})
	} else if s.mastery[index].Last < r.start { // the cached state shares it
		s.mastery[index] = new(*s.mastery[index])
	}
	added.skill = s.mastery[index]
	added.skill.Last = r.start + uint64(k)
	added.skill.Answered = a.Answered
	earlier := s.memory.Answers
	added.continuesSkill = r.joins(k) && len(earlier) > 0 && earlier[len(earlier)-1].Skill == a.Skill
}

// updateMasteries adds a batch to the masteries and the trace. correction is the student's correction before the batch.
func (l *lane) updateMasteries(r *run, from, end int, correction float32) {
	s := &r.state
	for n, p := range l.predictAfter(r.given[from:end]) {
		k := from + n
		added := &l.added[n]
		m := added.skill
		if added.initial != unasked {
			m.P = kernels.Sigmoid(l.questions.Logit(added.initial, correction))
		}
		correction = added.correction
		if !r.given[k].Retry {
			m.Add(s.position, r.answers[k].Right, p)
		}
		wasMastered := l.updateVerdict(r, k, added)
		one := predictionsAround{item: r.answers[k].Item, logit: added.logit, mastery: m.P, mastered: wasMastered, retry: r.given[k].Retry}
		s.trace = append(s.trace, one)
		if s.position >= r.reportFrom {
			r.trace = append(slices.Grow(r.trace, len(r.answers)-k), one)
		}
		s.position++
	}
}

// predictAfter returns P(correct) of each answer's skill just after the answer, except for retries. answers is the current batch.
func (l *lane) predictAfter(answers []model.Answer) []float32 {
	p := l.logits[:len(answers)]
	for k := range answers {
		if !answers[k].Retry {
			p[k] = l.questions.Logit(l.added[k].after, l.added[k].correction)
		}
	}
	l.Sigmoids(p)
	return p
}

// updateVerdict updates the mastery verdict for the skill of answer k. It returns whether the skill counted as mastered
// after the previous answer on that skill. Consecutive answers on one skill that were given together get the same result.
func (l *lane) updateVerdict(r *run, k int, added *addedAnswer) (before bool) {
	m := added.skill
	s := &r.state
	a := &r.answers[k]
	before = m.Verdict.WasMastered() && l.rule.Promises()
	if added.continuesSkill {
		before = s.trace[len(s.trace)-1].mastered
	}
	s.clock.Advance(a.Answered, r.joins(k))
	answer := mastery.Answer{Skill: a.Skill, Item: a.Item, Correct: a.Right, Retry: r.given[k].Retry}
	m.Verdict.Add(l.rule, s.clock, answer, func(pause int64) float32 {
		return kernels.Sigmoid(l.questions.LogitAfter(added.planned, added.correction, a.Answered, pause))
	})
	return before
}

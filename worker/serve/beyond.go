package serve

import (
	"cmp"

	"cohort/kernels/rekt"
)

// findBeyond compares the pauses before a question with those that the training data supports. student reports whether the
// pause since the last answer is longer. skills has the skills whose own pause is longer, which can also be the case just after
// an answer. at is in Unix milliseconds; 0 means the time of the last answer.
func (n *rektNetwork) findBeyond(s *rektState, at int64) (student bool, skills []*mastery) {
	given := s.memory.Answers
	if n.clocks == rekt.NoClock || len(given) == 0 {
		return false, nil
	}
	last, first := given[len(given)-1].Answered, s.position-uint64(len(given))
	at = cmp.Or(at, last)
	exceeds := func(answered, supported int64) bool { return answered != 0 && max(at-answered, 0) > supported }
	for k := range s.mastery { // the model reads no pause for a skill that has left its memory
		if m := &s.mastery[k]; m.last >= first && exceeds(given[m.last-first].Answered, n.pauses.Skill) {
			skills = append(skills, m)
		}
	}
	return exceeds(last, n.pauses.Student), skills
}

// appendBeyondSkills encodes wire.StepReply.BeyondSkills, unless it is empty.
func (m *model) appendBeyondSkills(b []byte, skills []*mastery) []byte {
	open := `,"beyond_skills":[`
	for _, s := range skills {
		if b, open = append(b, open...), ","; s.skill >= 0 {
			b = append(b, m.quoted[s.skill]...)
		} else {
			b = append(b, quoteJSON(s.name)...)
		}
	}
	if len(skills) > 0 {
		b = append(b, ']')
	}
	return b
}

package rektmodel

import (
	"cmp"
	"slices"

	"cohort/coordinator/student/mastery"
	"cohort/kernels"
)

// findUnsupportedPauses checks for pauses that are longer than the training data supports. Its second argument is the
// time of the question in Unix milliseconds; 0 means the time of the last answer. The first result is true if the pause
// since the student's last answer is too long. The second lists the skills that were last practised too long ago, which
// is possible even right after an answer.
func (n *network) findUnsupportedPauses(s *state, at int64) (student bool, skills []*mastery.Skill) {
	given := s.memory.Answers
	if n.clocks == kernels.NoClock || len(given) == 0 {
		return false, nil
	}
	last := given[len(given)-1].Answered
	first := s.position - uint64(len(given))
	at = cmp.Or(at, last)
	exceeds := func(answered, supported int64) bool { return answered != 0 && max(at-answered, 0) > supported }
	for k, m := range s.mastery {
		seesPause := n.carriesStates || m.Last >= first // a reset loses the time of the skill's last answer
		if seesPause && exceeds(m.Answered, n.pauses.Skill) {
			skills = append(slices.Grow(skills, len(s.mastery)-k), m)
		}
	}
	return exceeds(last, n.pauses.Student), skills
}

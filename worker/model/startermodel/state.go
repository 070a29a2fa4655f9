package startermodel

import (
	"slices"
	"unsafe"

	"cohort/coordinator/student/mastery"
	"cohort/coordinator/student/rating"
	"cohort/kernels"
	"cohort/worker/model"
)

// maxTracedAnswers is the number of a student's last answers whose predictions a state keeps. It covers a page of
// history.
const maxTracedAnswers = 100

// state is a student's knowledge state.
type state struct {
	position uint64
	student  rating.Student
	mastery  []mastery.Skill // the practised skills, in order of first practice
	ratings  []rating.Rating // one for each element of mastery
	clock    mastery.Clock
	trace    []tracedAnswer // the last answers
}

// tracedAnswer is an answer with the model's predictions around it.
type tracedAnswer struct {
	question
	correct bool
	logit   float32 // before the answer, without the question's easiness
	mastery float32 // of the answer's skill, after the answer
}

func (s *state) End() uint64 { return s.position }

func (s *state) Bytes() int {
	n := int(unsafe.Sizeof(*s)) + cap(s.trace)*int(unsafe.Sizeof(tracedAnswer{})) + cap(s.ratings)*int(unsafe.Sizeof(rating.Rating{}))
	for k := range s.mastery {
		n += s.mastery[k].Bytes()
	}
	return n
}

// continues reports whether a request can resume from the state. from is the position of answers[0], and recall is the
// number of earlier answers whose predictions are wanted.
func (s *state) continues(from uint64, answers []model.Answer, recall uint64) bool {
	if from > s.position || from+uint64(len(answers)) < s.position || s.position-from+recall > uint64(len(s.trace)) {
		return false
	}
	overlap := s.trace[uint64(len(s.trace))-(s.position-from):]
	return slices.EqualFunc(overlap, answers[:len(overlap)], func(t tracedAnswer, a model.Answer) bool {
		return t.question == questionOf(a.Name, a.Item) && t.correct == a.Right
	})
}

// clone returns a copy to which answers can be added.
func (s *state) clone() *state {
	clone := *s
	clone.mastery = slices.Clone(s.mastery)
	clone.ratings = slices.Clone(s.ratings)
	return &clone
}

// remember appends answers to the trace, without changing the trace of any other state.
func (s *state) remember(added []tracedAnswer) {
	added = added[max(0, len(added)-maxTracedAnswers):]
	s.trace = slices.Concat(s.trace[max(0, len(s.trace)+len(added)-maxTracedAnswers):], added)
}

// find returns the index of a skill in s.mastery, or -1 if the student has not practised it.
func (s *state) find(skill int64) int {
	for k := range s.mastery {
		if s.mastery[k].Skill == skill {
			return k
		}
	}
	return -1
}

// add adds an answer to a state, except to its trace.
func (n *network) add(s *state, a model.Answer) tracedAnswer {
	k := s.find(a.Skill)
	if k < 0 {
		k = len(s.mastery)
		s.ratings = append(s.ratings, rating.Rating{})
		s.mastery = append(s.mastery, mastery.Skill{Skill: a.Skill, Name: a.Name, P: kernels.Sigmoid(n.settings.Logit(&s.student, &s.ratings[k]))})
	}
	skill := &s.mastery[k]
	t := tracedAnswer{question: questionOf(a.Name, a.Item), correct: a.Right}
	t.logit = n.settings.Add(&s.student, &s.ratings[k], a.Right, a.Simultaneous)
	p := kernels.Sigmoid(n.settings.Logit(&s.student, &s.ratings[k]))
	if !a.Retry {
		skill.Add(s.position, a.Right, p)
	}
	t.mastery = skill.P
	s.position++
	s.clock.Advance(a.Answered, a.Simultaneous)
	skill.Verdict.Add(n.rule, s.clock, mastery.Answer{Skill: a.Skill, Item: t.item, Correct: a.Right, Retry: a.Retry}, func(int64) float32 { return p })
	return t
}

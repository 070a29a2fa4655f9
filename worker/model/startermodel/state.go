package startermodel

import (
	"slices"
	"unsafe"

	"cohort/coordinator/student/mastery"
	"cohort/coordinator/student/rating"
	"cohort/worker/model"
)

// maxTracedAnswers is the number of a student's last answers whose predictions a state keeps. It covers a page of
// history.
const maxTracedAnswers = 100

// state is a student's knowledge state.
type state struct {
	position uint64
	student  rating.Student
	mastery  []*mastery.Skill // the practised skills, in order of first practice; shared with clones
	skills   []*skillState    // one for each element of mastery; shared with clones
	clock    mastery.Clock
	trace    []tracedAnswer // the last answers

	statistics string // hash of the live statistics that applyEasiness last used
}

// skillState is a student's state on one skill.
type skillState struct {
	question question // on no particular item
	rating   rating.Rating
	track    track

	// applyEasiness sets these fields, together with the level in state.mastery.
	easiness  float32
	isLearned bool
}

// tracedAnswer is an answer with the model's predictions around it.
type tracedAnswer struct {
	question
	correct bool
	logit   float32 // before the answer, without the question's easiness
	mastery float32 // logit of the skill's mastery level after the answer, without the skill's easiness
}

func (s *state) End() uint64 { return s.position }

func (s *state) Bytes() int {
	const skillBytes = (int(unsafe.Sizeof(skillState{}))+15)&^15 + 8 // with the allocator's rounding and a pointer
	n := int(unsafe.Sizeof(*s)) + cap(s.trace)*int(unsafe.Sizeof(tracedAnswer{})) + len(s.skills)*skillBytes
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
	clone.skills = slices.Clone(s.skills)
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

// add adds an answer to a state, except to its trace. The caller must then call applyEasiness.
func (n *network) add(s *state, a model.Answer) tracedAnswer {
	t := tracedAnswer{question: questionOf(a.Name, a.Item), correct: a.Right}
	k := s.find(a.Skill)
	if k < 0 {
		k = len(s.mastery)
		logit := n.settings.Logit(&s.student, &rating.Rating{})
		s.skills = append(s.skills, &skillState{question: question{skill: t.skill}, track: newTrack(logit)})
		s.mastery = append(s.mastery, mastery.NewSkill(a.Skill, a.Name))
	}
	skill := s.editSkill(k)
	t.logit = n.settings.Add(&s.student, &skill.rating, a.Right, a.Simultaneous)
	s.clock.Advance(a.Answered, a.Simultaneous)

	// The verdict weighs only the evidence. The track applies the threshold.
	verdict := &s.mastery[k].Verdict
	verdict.Add(n.rule, s.clock, mastery.Answer{Skill: a.Skill, Item: t.item, Correct: a.Right, Retry: a.Retry}, func(int64) float32 { return 1 })
	if !a.Retry {
		after := level{position: s.position, logit: n.settings.Logit(&s.student, &skill.rating)}
		skill.track.add(after, a.Right, verdict.WasMastered())
	}
	s.mastery[k].Text = "" // makes applyEasiness set the level
	t.mastery = skill.track.logit()
	s.position++
	return t
}

// applyEasiness returns the state with its mastery levels at the easiness in c. It does not change a state that is shared.
func (s *state) applyEasiness(c model.Corrections, isShared bool) *state {
	statistics := ""
	if len(c) > 0 {
		statistics = c[len(c)-1].Hash // it determines the layers below
	}
	isCurrent := s.statistics == statistics
	if isShared && isCurrent {
		return s
	}
	if isShared {
		s = s.clone()
	}
	s.statistics = statistics
	for k, skill := range s.skills {
		hasLevel := s.mastery[k].Text != ""
		if hasLevel && isCurrent {
			continue
		}
		easiness := skill.question.easiness(c)
		if hasLevel && easiness == skill.easiness {
			continue
		}
		skill = s.editSkill(k)
		skill.easiness = easiness
		skill.isLearned = skill.track.isLearned(easiness)
		skill.track.setLevel(s.mastery[k], easiness)
	}
	mastery.Encode(s.mastery)
	return s
}

// editSkill returns a skill's state. The caller may change it and the skill's mastery, and must then call mastery.Encode.
func (s *state) editSkill(k int) *skillState {
	if s.mastery[k].Text != "" { // only an encoded skill can be shared
		s.skills[k] = new(*s.skills[k])
		s.mastery[k] = new(*s.mastery[k])
	}
	return s.skills[k]
}

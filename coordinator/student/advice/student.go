package advice

import (
	"cmp"
	"slices"
	"strings"
	"unsafe"

	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// Student holds what the policy knows about one student. It depends only on the course and the student's answers.
type Student struct {
	course  *Course
	skills  []practised // sorted by key
	answers uint64
	// outcomes has bit k set if the answer k places before the last was correct, on any skill.
	outcomes uint32

	lastTime    int64  // of the last answer, in Unix milliseconds; 0 if unknown
	last        string // key of the last answer's skill
	run         int    // number of consecutive answers on that skill
	hasReviewed bool   // that skill was already done before the last answer
}

// practised is a skill that the student has answered.
type practised struct {
	Belief
	key      string
	first    uint64 // position of the first answer on the skill
	position uint64 // of the last answer on the skill
}

// NewStudent returns a student without answers.
func (c *Course) NewStudent() *Student { return &Student{course: c} }

// Course returns the student's course.
func (s *Student) Course() *Course { return s.course }

// Clone returns a copy to which answers can be added.
func (s *Student) Clone() *Student {
	clone := *s
	clone.skills = slices.Clone(s.skills)
	return &clone
}

// Answers returns the number of answers that were added.
func (s *Student) Answers() uint64 { return s.answers }

// LastTime returns the time of the last answer in Unix milliseconds, or 0 if it is unknown.
func (s *Student) LastTime() int64 { return s.lastTime }

// Bytes returns the approximate memory usage.
func (s *Student) Bytes() int {
	return int(unsafe.Sizeof(*s)) + cap(s.skills)*int(unsafe.Sizeof(practised{}))
}

// Add adds the next answer. The time is in Unix microseconds, and is ignored if it is not a date.
func (s *Student) Add(q wire.Question, correct bool, at int64) {
	key := s.course.keyOf(q.Skill)
	tracing := s.course.tracingOf(key)
	index, found := s.search(key)
	if !found {
		record := practised{key: strings.Clone(key), first: s.answers, Belief: NewBelief(tracing, s.course.halfLife)}
		s.skills = slices.Insert(s.skills, index, record)
	}
	skill := &s.skills[index]

	if key != s.last {
		s.last = skill.key
		s.run = 0
	}
	s.run++
	s.hasReviewed = skill.isDone // read before skill.Add changes isDone
	s.lastTime = 0
	if value.IsPlausibleDate(at) {
		s.lastTime = at / 1000 // microseconds to milliseconds
	}

	easiness := s.course.easiness[value.ID(q.Item)]
	skill.Add(tracing, easiness, correct, s.lastTime)
	skill.position = s.answers
	s.answers++
	s.outcomes <<= 1
	if correct {
		s.outcomes |= 1
	}
}

// search returns the index of a skill in s.skills, or the index at which to insert it.
func (s *Student) search(key string) (k int, found bool) {
	return slices.BinarySearchFunc(s.skills, key, func(p practised, key string) int { return strings.Compare(p.key, key) })
}

// find returns the student's record of a skill, or nil if the student has not practised it.
func (s *Student) find(skill string) *practised {
	if k, found := s.search(s.course.keyOf(skill)); found {
		return &s.skills[k]
	}
	return nil
}

// Practised returns the student's skills, in the order in which the student met them.
func (s *Student) Practised() (skills []string) {
	byFirst := func(a, b practised) int { return cmp.Compare(a.first, b.first) }
	for _, p := range slices.SortedFunc(slices.Values(s.skills), byFirst) {
		skills = append(skills, p.key)
	}
	return skills
}

// Known returns the probability that the student knows a skill at a time in Unix milliseconds. For a skill that the
// student has not practised, it is the skill's prior.
func (s *Student) Known(skill string, at int64) float64 {
	if p := s.find(skill); p != nil {
		return p.KnownAt(at)
	}
	return s.course.tracingOf(s.course.keyOf(skill)).Prior
}

// Predict returns the probability of a correct answer to a question at a time in Unix milliseconds. It stands in for a
// model's prediction while no model is serving.
func (s *Student) Predict(q wire.Question, at int64) float64 {
	tracing := s.course.tracingOf(s.course.keyOf(q.Skill))
	easiness := s.course.easiness[value.ID(q.Item)]
	ifKnown, ifNot := chancesOf(tracing, easiness)
	known := s.Known(q.Skill, at)
	return known*ifKnown + (1-known)*ifNot
}

// IsDone reports whether the student can move on from a skill. Only errors undo that, so that a holiday does not lock
// the rest of a course.
func (s *Student) IsDone(skill string) bool {
	p := s.find(skill)
	return p != nil && p.isDone
}

// IsStuck reports whether the student has many answers on a skill, and shows no progress.
func (s *Student) IsStuck(skill string) bool {
	p := s.find(skill)
	return p != nil && p.isStuck()
}

// Stuck returns the skills for which IsStuck is true, sorted.
func (s *Student) Stuck() (skills []string) {
	for k := range s.skills {
		if s.skills[k].isStuck() {
			skills = append(skills, s.skills[k].key)
		}
	}
	return skills
}

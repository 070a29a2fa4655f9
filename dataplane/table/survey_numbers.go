package table

import (
	"hash/fnv"
	"strings"

	"cohort/dataplane/table/schema"
)

// numberSurvey examines the first rows of a log for question numbers that stand for different questions, as when each
// homework set begins with problem 1.
type numberSurvey struct {
	rows       int
	unnumbered bool // some item is not a question number
	hasFirst   bool // a question has the number 0 or 1
	answers    map[numberedAnswer]answerRows
}

// numberedAnswer identifies the rows that count as one answer.
type numberedAnswer struct{ student, time, id, item string }

// answerRows summarises the rows of an answer.
type answerRows struct {
	skills       uint64 // Bloom filter
	outcome      string // of the first row
	contradicted bool   // a row with other skills has another outcome
}

// add records the question number, skills and outcome of a row. It does nothing after surveyRows rows, or after an item
// that is not a question number.
func (s *numberSurvey) add(v *schema.Values, skills []string) {
	if s.unnumbered || s.rows == surveyRows {
		return
	}
	s.rows++
	n, ok := questionNumber(v[schema.FieldItem])
	if !ok {
		s.unnumbered = true
		return
	}
	s.hasFirst = s.hasFirst || n <= 1
	if s.answers == nil {
		s.answers = map[numberedAnswer]answerRows{}
	}
	key := numberedAnswer{
		student: strings.Clone(v[schema.FieldStudent]),
		time:    strings.Clone(v[schema.FieldTime]),
		id:      strings.Clone(v[schema.FieldID]),
		item:    strings.Clone(v[schema.FieldItem]),
	}
	filter := skillFilter(skills)
	answer, seen := s.answers[key]
	if !seen {
		answer.outcome = strings.Clone(v[schema.FieldCorrect])
	}
	hasOtherSkills := answer.skills&filter == 0
	if hasOtherSkills && answer.outcome != v[schema.FieldCorrect] {
		answer.contradicted = true
	}
	answer.skills |= filter
	s.answers[key] = answer
}

// skillFilter returns a Bloom filter with one bit for each skill. If two filters share no bit, they share no skill.
func skillFilter(skills []string) (filter uint64) {
	const bits = 61 // the largest prime below 64
	for _, skill := range skills {
		h := fnv.New32a()
		_, _ = h.Write([]byte(skill)) // never fails
		filter |= 1 << (h.Sum32() % bits)
	}
	return filter
}

// areReused reports whether several question numbers, and at least a third of them, stand for different questions. That
// is the case if the answers to a number have no skill in common, or if the rows of one answer contradict each other.
func (s *numberSurvey) areReused() bool {
	if s.unnumbered || !s.hasFirst {
		return false
	}
	common := map[string]uint64{} // by item: the skills that all of its answers have
	for key, answer := range s.answers {
		skills, seen := common[key.item]
		switch {
		case answer.contradicted:
			common[key.item] = 0
		case seen:
			common[key.item] = skills & answer.skills
		default:
			common[key.item] = answer.skills
		}
	}
	reused := 0
	for _, skills := range common {
		if skills == 0 {
			reused++
		}
	}
	return reused > 1 && 3*reused >= len(common)
}

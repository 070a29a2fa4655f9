package curriculum

import (
	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// maxSequence is the number of a student's first answers on a skill that are kept. Later answers say little about learning.
const maxSequence = 30

// sample holds the answers of some students, by skill.
type sample struct {
	skills map[string]*skillSample
	paths  [][]string // for each student, the skills in the order in which the student met them
}

type skillSample struct {
	answers   int
	sequences [][]answer // one for each student who has practised the skill
}

type answer struct {
	item    string // normalized with value.ID
	at      int64  // Unix milliseconds; 0 if unknown
	correct bool
}

// addStudent adds a student's history, as lake.Steps returns it.
func (s *sample) addStudent(steps []dataplane.Event) {
	var path []string
	met := map[string]bool{}
	for k := range steps {
		e := &steps[k]
		skill := s.skills[e.Skill]
		if skill == nil {
			skill = &skillSample{}
			s.skills[e.Skill] = skill
		}
		if !met[e.Skill] {
			met[e.Skill] = true
			path = append(path, e.Skill)
			skill.sequences = append(skill.sequences, nil)
		}
		skill.answers++

		sequence := &skill.sequences[len(skill.sequences)-1] // this student's sequence
		if len(*sequence) == maxSequence {
			continue
		}
		a := answer{item: value.ID(e.Item), correct: e.Correct}
		if value.IsPlausibleDate(e.Time) {
			a.at = e.Time / 1000 // microseconds to milliseconds
		}
		*sequence = append(*sequence, a)
	}
	s.paths = append(s.paths, path)
}

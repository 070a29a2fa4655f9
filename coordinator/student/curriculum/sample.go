package curriculum

import "cohort/coordinator/student/progress"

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
	item    string // normalized with progress.Key
	at      int64  // Unix milliseconds; 0 if unknown
	correct bool
	options uint8
}

// addStudent adds those of a student's answers that are evidence, to each of their skills.
func (s *sample) addStudent(answers []progress.Answer) {
	var path []string
	var record progress.Record
	met := map[string]bool{}
	for k := range answers {
		a := &answers[k]
		record.Add(a, func(u progress.Update) {
			skill := &record.Skills()[u.Index]
			if !u.IsEvidence || skill.IsCombination {
				return
			}
			if !met[skill.Name] {
				met[skill.Name] = true
				path = append(path, skill.Name)
				s.beginSequence(skill.Name)
			}
			s.skills[skill.Name].add(a)
		})
	}
	s.paths = append(s.paths, path)
}

// beginSequence adds a student to a skill.
func (s *sample) beginSequence(skill string) {
	if s.skills[skill] == nil {
		s.skills[skill] = &skillSample{}
	}
	s.skills[skill].sequences = append(s.skills[skill].sequences, nil)
}

// add adds an answer of the latest student.
func (s *skillSample) add(a *progress.Answer) {
	s.answers++
	sequence := &s.sequences[len(s.sequences)-1]
	if len(*sequence) < maxSequence {
		*sequence = append(*sequence, answer{item: progress.Key(a.Item), at: a.Date(), correct: a.Correct, options: a.Options})
	}
}

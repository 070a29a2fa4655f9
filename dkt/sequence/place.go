package sequence

import (
	"cohort/dataplane"
	"cohort/kernels"
)

// Place identifies a predicted answer by student and position.
type Place struct {
	Student  int32 // zero-based index of the student in the set, in canonical order
	Position int32 // zero-based index among the student's answers
}

// Places returns the places of the set's predicted answers, in the order of its sequences. window
// must be the length that the set was built with.
func (s *Set) Places(window int) []Place {
	all := make([]Place, 0, s.Answers())
	student := int32(-1)
	var h dataplane.Answered
	for k, q := range s.All() {
		if k == 0 || s.Student(k) != s.Student(k-1) {
			student++
		}
		first, end := s.rowsOf(s.keys[k])
		s.histories.Read(int(s.keys[k].history), first, end, &h)
		again := h.Again
		at := int32(s.First(k, window)) - s.keys[k].before
		if again != nil && again[0] == 1 {
			at--
		}
		for t, right := range q.Right {
			if again == nil || again[t+1] == 0 {
				at++
			}
			if right != kernels.Unasked {
				all = append(all, Place{student, at})
			}
		}
	}
	return all
}

// First returns the index, in the student's history, of the first row of sequence k. window must be the length that the
// set was built with.
func (s *Set) First(k, window int) int { return int(s.keys[k].window) * window * max(s.cut.Windows, 1) }

// Student returns the masked id of sequence k's student.
func (s *Set) Student(k int) string { return s.histories.Student(int(s.keys[k].history)) }

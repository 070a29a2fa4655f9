package quality

import (
	"cmp"
	"slices"
)

// maxSample is the maximum number of students in a sample. It keeps profiles small and comparisons fast, at the cost of
// some sensitivity to small changes.
const maxSample = 4096

// recentDays is the number of days before the run for which a profile has daily counts: six weeks.
const recentDays = 42

// wholeDay is the special value of cell.day for counts that cover a student's whole history.
const wholeDay = -1

// A Sample holds at most maxSample students of a dataset: those whose IDs have the smallest hashes.
type Sample struct {
	Of       int64     // number of students that the sample was drawn from
	Students []student // sorted by hash
}

// student is a student in a profile.
type student struct {
	hash  uint64 // hash of the masked ID
	cells []cell // sorted by day, then skill
}

// cell counts a student's answers on one day under one skill. Days are counted backwards from the
// time of the run. In a sample of whole histories, the day is always wholeDay.
type cell struct {
	day      int32
	skill    uint32 // index in the profile's skills
	n, right uint32 // number of answers, and of correct answers
}

// sampler draws a sample from a stream of students. It holds at most twice the sample size.
type sampler struct {
	size  int
	of    int64     // number of students so far
	kept  []student // candidates for the sample; trim reduces them to size
	limit uint64    // if full is true, students whose hash is at least limit are not sampled
	full  bool

	hasAnswers  bool   // the current student has at least one event
	hash        uint64 // the current student's hash; the fields below also describe that student
	cells       []cell
	day         int32      // day of the last answer
	cellOfSkill skillTable // for the current day: index in cells, plus one
}

// beginStudent ends the current student and starts the next one.
func (s *sampler) beginStudent(hash uint64) {
	s.endStudent()
	s.hash = hash
}

// add counts an answer of the current student. A student's answers come in order of time.
func (s *sampler) add(day int32, skill uint32, right bool) {
	if !s.hasAnswers {
		s.hasAnswers = true
		s.of++
		s.cells = s.cells[:0]
		s.day = day
		s.cellOfSkill.reset()
	}
	if s.full && s.hash >= s.limit {
		return
	}
	if day != s.day {
		s.day = day
		s.cellOfSkill.reset()
	}
	position := s.cellOfSkill.at(skill)
	if *position == 0 {
		s.cells = append(s.cells, cell{day: day, skill: skill})
		*position = uint32(len(s.cells))
	}
	c := &s.cells[*position-1]
	c.n++
	c.right += uint32(oneIf(right))
}

// endStudent adds the current student to the sample.
func (s *sampler) endStudent() {
	if !s.hasAnswers {
		return
	}
	s.hasAnswers = false
	if s.full && s.hash >= s.limit {
		return
	}
	s.kept = append(s.kept, student{s.hash, slices.Clone(s.cells)})
	if len(s.kept) == 2*s.size {
		s.trim()
	}
}

// merge takes over the sample of other students. skills maps their skill numbers to those of s.
func (s *sampler) merge(o *sampler, skills []uint32) {
	s.of += o.of
	for _, v := range o.kept {
		for k := range v.cells {
			v.cells[k].skill = skills[v.cells[k].skill]
		}
	}
	s.kept = append(s.kept, o.kept...)
	s.trim()
}

// trim sorts the students and keeps those with the smallest hashes.
func (s *sampler) trim() {
	slices.SortFunc(s.kept, func(a, b student) int { return cmp.Compare(a.hash, b.hash) })
	if len(s.kept) > s.size {
		s.limit = s.kept[s.size].hash
		s.full = true
		clear(s.kept[s.size:])
		s.kept = s.kept[:s.size]
	}
}

// sample ends the sampling and returns the sample. It replaces each skill number k with to[k].
func (s *sampler) sample(to []uint32) Sample {
	s.endStudent()
	s.trim()
	for k := range s.kept {
		s.kept[k].cells = renumberCells(s.kept[k].cells, to)
	}
	return Sample{Of: s.of, Students: s.kept}
}

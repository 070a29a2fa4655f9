package train

import (
	"slices"

	"cohort/dkt/checkpoint"
	"cohort/dkt/sequence"
	"cohort/kernels"
)

// A model supports a pause length if the training data has enough pauses that long or longer: at least minPauseAnswers
// of them, from at least minPauseStudents students.
const (
	minPauseAnswers  = 200
	minPauseStudents = 20
)

// supportedPauses returns the longest supported pauses in a rekt model's training set, counting only predicted answers.
// It returns nil if the set has no timestamps.
func supportedPauses(set *sequence.Set, skills int) *checkpoint.SupportedPauses {
	var student, skill pauseSample
	answered := make([]int64, skills) // for each skill, the time of its latest answer that the model has read in the current sequence
	for n, q := range set.All() {
		if q.Answered == nil {
			return nil
		}
		if n == 0 || set.Student(n) != set.Student(n-1) {
			student.hasStudent = false
			skill.hasStudent = false
		}
		read := 0
		for t, right := range q.Right {
			known := t + 1
			if q.Known != nil {
				known = int(q.Known[t])
			}
			for ; read < known; read++ {
				answered[q.In[read]%int32(skills)] = q.Answered[read]
			}
			if right != kernels.Unasked && known > 0 {
				student.add(q.Answered[known-1], q.Asked[t+1])
				skill.add(answered[q.Ask[t]], q.Asked[t+1])
			}
		}
		for _, in := range q.In[:read] {
			answered[in%int32(skills)] = 0
		}
	}
	return &checkpoint.SupportedPauses{Student: student.supported(), Skill: skill.supported()}
}

// pauseSample collects pauses, in milliseconds, one student after another.
type pauseSample struct {
	longest    []int64 // a superset of the minPauseAnswers longest pauses so far
	threshold  int64   // once longest has minPauseAnswers entries, pauses up to this length are ignored
	byStudent  []int64 // the longest pause of each student who has one
	hasStudent bool    // the last entry of byStudent belongs to the current student
}

// add records the pause between two times, unless either time is unknown (0).
func (s *pauseSample) add(answered, asked int64) {
	if answered == 0 || asked == 0 {
		return
	}
	pause := max(asked-answered, 0)
	if !s.hasStudent {
		s.byStudent = append(s.byStudent, 0)
		s.hasStudent = true
	}
	last := &s.byStudent[len(s.byStudent)-1]
	*last = max(*last, pause)
	if pause <= s.threshold && len(s.longest) >= minPauseAnswers {
		return
	}
	s.longest = append(s.longest, pause)
	if len(s.longest) == 8*minPauseAnswers {
		slices.Sort(s.longest)
		s.longest = slices.Delete(s.longest, 0, len(s.longest)-minPauseAnswers)
		s.threshold = s.longest[0]
	}
}

// supported returns the longest supported pause, or -1 if there is none.
func (s *pauseSample) supported() int64 {
	if len(s.longest) < minPauseAnswers || len(s.byStudent) < minPauseStudents {
		return -1
	}
	slices.Sort(s.longest)
	slices.Sort(s.byStudent)
	return min(s.longest[len(s.longest)-minPauseAnswers], s.byStudent[len(s.byStudent)-minPauseStudents])
}

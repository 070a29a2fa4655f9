package train

import (
	"maps"
	"slices"

	"cohort/dkt/checkpoint"
	"cohort/dkt/sequence"
	"cohort/kernels"
)

// pauseRules is the first version of the train stage whose models record their supported pauses.
const pauseRules = 5

// A pause is supported if at least this many training answers, of at least this many students, followed a pause as long.
const (
	minPauseAnswers  = 200
	minPauseStudents = 20
)

// supportedPauses returns the longest pauses that the predicted answers of a rekt model's training set support.
func supportedPauses(set *sequence.Set, skills int) *checkpoint.SupportedPauses {
	student, skill := newPauseSample(), newPauseSample()
	for n := range set.Seqs {
		q, id := &set.Seqs[n], set.Student(n)
		if q.Answered == nil {
			return nil
		}
		answered, read := map[int32]int64{}, 0 // time of the latest known answer, by skill
		for t, right := range q.Right {
			known := t + 1
			if q.Known != nil {
				known = int(q.Known[t])
			}
			for ; read < known; read++ {
				answered[q.In[read]%int32(skills)] = q.Answered[read]
			}
			if right != kernels.Unasked && known > 0 {
				student.add(id, q.Answered[known-1], q.Asked[t+1])
				skill.add(id, answered[q.Ask[t]], q.Asked[t+1])
			}
		}
	}
	return &checkpoint.SupportedPauses{Student: student.supported(), Skill: skill.supported()}
}

// pauseSample collects pauses, in milliseconds.
type pauseSample struct {
	longest   []int64 // includes the minPauseAnswers longest pauses
	byStudent map[string]int64
}

func newPauseSample() *pauseSample { return &pauseSample{byStudent: map[string]int64{}} }

// add adds the pause between two times, unless one of them is unknown (0).
func (s *pauseSample) add(student string, answered, asked int64) {
	if answered == 0 || asked == 0 {
		return
	}
	pause := max(asked-answered, 0)
	s.byStudent[student] = max(s.byStudent[student], pause)
	if s.longest = append(s.longest, pause); len(s.longest) == 8*minPauseAnswers {
		slices.Sort(s.longest)
		s.longest = slices.Delete(s.longest, 0, len(s.longest)-minPauseAnswers)
	}
}

// supported returns the longest supported pause, or -1 if there is none.
func (s *pauseSample) supported() int64 {
	if len(s.longest) < minPauseAnswers || len(s.byStudent) < minPauseStudents {
		return -1
	}
	slices.Sort(s.longest)
	students := slices.Sorted(maps.Values(s.byStudent))
	return min(s.longest[len(s.longest)-minPauseAnswers], students[len(students)-minPauseStudents])
}

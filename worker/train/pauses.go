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

// defaultHalfLife is the value of kernels.DefaultForgetting.HalfLife for new models: 60 days, in milliseconds.
const defaultHalfLife = 60 * 86400e3

// describePauses sets the fields of m that say which pauses the training data supports.
func (j *Job) describePauses(m *checkpoint.Model) {
	longest := supportedPauses(j.data.Parts[sequence.Train], len(j.data.Skills), len(j.data.Items)+len(j.data.ItemNames))
	if longest == nil {
		return
	}
	m.Pauses = &longest.SupportedPauses
	if !j.isTrial && j.config.Shape.Floor {
		m.DefaultForgetting = &kernels.DefaultForgetting{
			Student: longest.Student, Skill: longest.Skill, Item: longest.item, HalfLife: defaultHalfLife,
		}
	}
}

// pauseSupport holds the longest supported pause of each of rekt's streams.
type pauseSupport struct {
	checkpoint.SupportedPauses
	item int64 // since the student's previous answer on the same item
}

// supportedPauses returns the longest supported pauses in a rekt model's training set, counting only predicted answers.
// maxItem is the highest possible item number. It returns nil if the set has no timestamps.
func supportedPauses(set *sequence.Set, skills, maxItem int) *pauseSupport {
	c := pauseCollector{lastAnswered: make([]int64, skills), lastOnItem: make([]int64, maxItem+1)}
	for n, seq := range set.All() {
		if seq.Answered == nil {
			return nil
		}
		isNewStudent := n == 0 || set.Student(n) != set.Student(n-1)
		if isNewStudent {
			c.anySkill.hasStudent = false
			c.sameSkill.hasStudent = false
			c.sameItem.hasStudent = false
		}
		c.addSequence(seq)
	}
	return &pauseSupport{
		SupportedPauses: checkpoint.SupportedPauses{Student: c.anySkill.supported(), Skill: c.sameSkill.supported()},
		item:            c.sameItem.supported(),
	}
}

// pauseCollector collects the pauses before predicted answers.
type pauseCollector struct {
	anySkill     pauseSample // pauses since the student's previous answer
	sameSkill    pauseSample // pauses since the student's previous answer on the same skill
	sameItem     pauseSample // pauses since the student's previous answer on the same item
	lastAnswered []int64     // for each skill, the time of its latest answer that the model has read in the current sequence
	lastOnItem   []int64     // the same for each item
}

// addSequence adds the pauses before the predicted answers of one sequence.
func (c *pauseCollector) addSequence(seq *kernels.Sequence) {
	skills := int32(len(c.lastAnswered))
	recorded := 0 // the number of answers that are recorded in c.lastAnswered
	for t, label := range seq.Right {
		known := t + 1 // the number of answers that the model reads before this prediction
		if seq.Known != nil {
			known = int(seq.Known[t])
		}
		for recorded < known {
			// An input encodes the skill as its remainder modulo the number of skills.
			skill := seq.In[recorded] % skills
			c.lastAnswered[skill] = seq.Answered[recorded]
			if item := itemAt(seq, recorded); item != 0 {
				c.lastOnItem[item] = seq.Answered[recorded]
			}
			recorded++
		}
		if label != kernels.Unasked && known > 0 {
			// Step t predicts the answer in row t+1.
			asked := seq.Asked[t+1]
			c.anySkill.add(seq.Answered[known-1], asked)
			c.sameSkill.add(c.lastAnswered[seq.Ask[t]], asked)
			c.sameItem.add(c.lastOnItem[itemAt(seq, t+1)], asked)
		}
	}

	// Reset only the skills and items that occurred, which is cheaper than clearing all of them.
	for row, in := range seq.In[:recorded] {
		c.lastAnswered[in%skills] = 0
		c.lastOnItem[itemAt(seq, row)] = 0
	}
}

// itemAt returns the item number of a sequence's row, or 0 if the row names no item.
func itemAt(seq *kernels.Sequence, row int) int32 {
	if len(seq.Items) == 0 {
		return 0
	}
	return seq.Items[row]
}

// pauseSample collects pauses, in milliseconds, one student after another.
type pauseSample struct {
	longest    []int64 // a superset of the minPauseAnswers longest pauses so far
	threshold  int64   // once longest has minPauseAnswers entries, pauses up to this length are ignored
	byStudent  []int64 // the longest pause of each student who has one
	hasStudent bool    // the last entry of byStudent belongs to the current student
}

// add records the pause between two times, unless either time is unknown (0). It updates the current student's longest
// pause, and keeps the pause if it may be among the minPauseAnswers longest.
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
	if len(s.longest) == 8*minPauseAnswers { // trim only now and then, because sorting is expensive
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
	withEnoughAnswers := s.longest[len(s.longest)-minPauseAnswers]
	withEnoughStudents := s.byStudent[len(s.byStudent)-minPauseStudents]
	return min(withEnoughAnswers, withEnoughStudents)
}

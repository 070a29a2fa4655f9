package attempts

import (
	"cohort/dataplane/table/value"
	"cohort/dkt/metric"
)

// Prediction is what a model said just before an answer, and what was known of the student by then.
type Prediction struct {
	P        float32 // P(correct); -1: the model says nothing
	Mastered bool    // the model had called the skill mastered after the answer to it before
	Earlier  int8    // group of metric.EarlierGroups
	Pause    int8    // group of metric.PauseGroups
	Again    bool    // the student had answered the same question before
}

// Describe sets what follows from the student's answers, in order of time. at has the place among them of each prediction.
func Describe(predictions []Prediction, at []uint64, answers []Answer) {
	wanted := make(map[uint64][]*Prediction, len(at))
	for k := range predictions {
		wanted[at[k]] = append(wanted[at[k]], &predictions[k])
	}
	before, last, seen := 0, map[string]int{}, map[string]bool{} // all of these are about answers before the moment
	for k := range answers {
		if k == 0 || !answers[k].Is(answers[k-1].Moment) {
			for ; before < k; before++ {
				last[value.Name(answers[before].Skill)] = before
				if item := answers[before].Item; item != "" {
					seen[value.Name(item)] = true
				}
			}
		}
		for _, p := range wanted[uint64(k)] {
			a := &answers[k]
			p.Earlier, p.Pause, p.Again = metric.EarlierGroup(before), metric.FirstOnSkill, seen[value.Name(a.Item)]
			if previous, ok := last[value.Name(a.Skill)]; ok {
				p.Pause = metric.PauseGroup(answers[previous].milliseconds(), a.asked())
			}
		}
	}
}

// milliseconds returns when the answer came in, in Unix milliseconds; 0: unknown.
func (a *Answer) milliseconds() int64 {
	if !value.Clock(a.Time) {
		return 0
	}
	return a.Time / 1000
}

// asked returns when the question was asked, likewise.
func (a *Answer) asked() int64 {
	if !value.Clock(a.Time) {
		return 0
	}
	return a.Time/1000 - a.Elapsed
}

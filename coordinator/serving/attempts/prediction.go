package attempts

import (
	"cohort/dataplane/table/value"
	"cohort/dkt/metric"
)

// Prediction is a model's prediction just before an answer, with facts about the student's history at that point.
type Prediction struct {
	P         float32 // P(correct), or -1 if the model made no prediction
	Mastered  bool    // the skill counted as mastered after the previous answer on it
	Earlier   int8    // bucket for the number of earlier answers; an index in metric.EarlierGroups
	Pause     int8    // bucket for the time since the previous answer on the skill; an index in metric.PauseGroups
	Again     bool    // the student had answered the same question before
	IsOpening bool    // the answer is part of the student's first submission
}

// Describe sets the fields Earlier, Pause, Again and IsOpening of each prediction. answers is the student's history in time order,
// and at[k] is the index of the answer that predictions[k] is for.
func Describe(predictions []Prediction, at []uint64, answers []Answer) {
	predictionsAt := make(map[uint64][]*Prediction, len(at))
	for k := range predictions {
		predictionsAt[at[k]] = append(predictionsAt[at[k]], &predictions[k])
	}

	earlier := 0                    // number of answers before the current simultaneous group
	lastOnSkill := map[string]int{} // index of the last of those answers, by skill
	seenItems := map[string]bool{}  // the items of those answers
	for k := range answers {
		a := &answers[k]
		startsGroup := k == 0 || !a.Is(answers[k-1].Moment) // a group is a run of simultaneous answers
		if startsGroup {
			for j := earlier; j < k; j++ { // the previous group now counts as earlier
				lastOnSkill[value.Name(answers[j].Skill)] = j
				if item := answers[j].Item; item != "" {
					seenItems[value.Name(item)] = true
				}
			}
			earlier = k
		}

		for _, p := range predictionsAt[uint64(k)] {
			p.Earlier = metric.EarlierGroup(earlier)
			p.Again = seenItems[value.Name(a.Item)]
			p.IsOpening = earlier == 0
			p.Pause = metric.FirstOnSkill
			if previous, ok := lastOnSkill[value.Name(a.Skill)]; ok {
				p.Pause = metric.PauseGroup(answers[previous].milliseconds(), a.askedAt())
			}
		}
	}
}

// milliseconds returns the time of the answer in Unix milliseconds, or 0 if it is unknown.
func (a *Answer) milliseconds() int64 {
	if !value.IsPlausibleDate(a.Time) {
		return 0
	}
	return a.Time / 1000
}

// askedAt returns the time at which the question was asked in Unix milliseconds, or 0 if it is unknown.
func (a *Answer) askedAt() int64 {
	if !value.IsPlausibleDate(a.Time) {
		return 0
	}
	return a.Time/1000 - a.Elapsed
}

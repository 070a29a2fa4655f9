package mastery

import "math/bits"

const (
	// recentAnswers is the number of latest answers on a skill that count as evidence.
	recentAnswers = 12
	// maxRecentWrong is the maximum number of incorrect answers among the recent answers. A student who guesses with a
	// success rate of 50 % stays within this limit in 2 % of cases.
	maxRecentWrong = 2
	// convincingRun is the number of consecutive correct answers that outweigh earlier errors. A student who guesses
	// with a success rate of 50 % achieves such a run in 3 % of tries.
	convincingRun = 5
)

// Evidence summarises a student's answers on one skill, without a model. The zero Evidence has seen no answer.
type Evidence struct {
	Answers, Correct int

	run   int    // number of consecutive correct answers at the end
	wrong uint16 // bit k is set if the answer k places before the last was incorrect
}

// Add adds an answer.
func (e *Evidence) Add(correct bool) {
	e.Answers++
	e.wrong <<= 1
	if correct {
		e.Correct++
		e.run++
	} else {
		e.wrong |= 1
		e.run = 0
	}
}

// Sufficient reports whether the answers are unlikely to be guesses. That is the case if they end with convincingRun
// correct answers. It is also the case if the recent errors number at most maxRecentWrong, and fewer than half of all
// answers.
//
// A high prediction alone is not evidence, because an easy skill has a high prediction before any answer.
func (e *Evidence) Sufficient() bool {
	const recentMask = 1<<recentAnswers - 1
	recentWrong := bits.OnesCount16(e.wrong & recentMask)
	hasFewErrors := recentWrong <= maxRecentWrong && 2*recentWrong < e.Answers
	return e.run >= convincingRun || hasFewErrors
}

// variety tracks whether a student's recent correct answers on a skill were on different items.
type variety struct {
	item     int64 // item of the last correct answer; 0 if there is none or it named no item
	switched int   // index among the skill's answers of the latest correct answer that was on a new item (not that of the previous correct answer); 0 if none
	unnamed  bool  // the last correct answer named no item, so it counts as varied
}

// add adds a correct answer, and records a switch if the previous correct answer named a different item. item is 0 if
// the answer names no item. earlier is the number of previous answers on the skill.
func (v *variety) add(item int64, earlier int) {
	if v.item != 0 && v.item != item {
		v.switched = earlier
	}
	v.item = item
	v.unnamed = item == 0
}

// isVaried reports whether the recent correct answers were on different items. answers is the number of answers on the
// skill. A last correct answer without an item counts as varied.
func (v *variety) isVaried(answers int) bool {
	switchedRecently := v.switched > 0 && answers-v.switched < recentAnswers
	return v.unnamed || switchedRecently
}

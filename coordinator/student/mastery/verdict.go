// Package mastery has all rules about a student's mastery of a skill: how the mastery level follows the answers, when a
// skill counts as mastered, and how training fits the thresholds of that verdict. See DESIGN.md.
package mastery

import (
	"math"

	"cohort/coordinator/wire"
)

// Pauses is the number of pause lengths that a model distinguishes. A pause is the time between an answer and a later
// question.
const Pauses = 8

// Durations in milliseconds.
const (
	hour int64 = 3600e3
	day        = 24 * hour
)

// pauseStarts has the lower bound of each of the Pauses ranges, in milliseconds. P(correct) is constant within a range.
var pauseStarts = [Pauses]int64{0, hour, 6 * hour, 36 * hour, 4 * day, 10 * day, 25 * day, 60 * day} //nolint:gochecknoglobals // a constant table

// Clock tracks the times of one student's answers on all skills, in Unix milliseconds. 0 means unknown.
type Clock struct {
	last     int64 // time of the last answer
	previous int64 // time of the latest answer that was not simultaneous with the last answer
}

// Advance moves the clock to the next answer, which was given at the time answered. together is true if that answer was
// simultaneous with the previous answer.
func (c *Clock) Advance(answered int64, together bool) {
	if !together {
		c.previous = c.last
	}
	c.last = answered
}

// Answer is an answer on a skill. Skill and Item are the model's numeric IDs.
type Answer struct {
	Skill   int64
	Item    int64 // 0 if the answer names no item
	Correct bool
	Retry   bool // see progress.Retries
}

// Verdict says whether one student has mastered one skill. The zero Verdict has seen no answer.
type Verdict struct {
	Evidence
	// Earned is true if the skill was mastered after some answer, and all later answers on it were correct.
	Earned bool
	// Retries and CorrectRetries count the answers that Evidence omits.
	Retries, CorrectRetries int32

	variety  variety
	answered int64 // time of the last answer on the skill
	lasts    int   // the skill stays mastered for pauses shorter than pauseStarts[lasts]; 0 means not mastered, and Pauses means no expiry
}

// Add adds an answer on the skill. The clock must already have advanced to that answer. predict returns P(correct) for
// a future question on the skill, for no particular item, after a pause in milliseconds. Add calls it only for the
// pauses that can change the verdict.
//
// A correct answer can only extend the time for which the skill is mastered, and a wrong answer can only shorten it.
func (v *Verdict) Add(rule *Rule, c Clock, a Answer, predict func(pause int64) float32) {
	if a.Retry {
		v.countRetry(a.Correct)
		return
	}
	if !v.holdsAt(c.previous) {
		v.lasts = 0 // mastery had expired by the student's previous answer on any skill, so it cannot be extended
	}
	if !a.Correct && !v.holdsAt(c.last) {
		v.lasts = 0 // the skill was due for review, and the review has failed
	}

	if a.Correct {
		v.variety.add(a.Item, v.Answers)
	}
	v.Evidence.Add(a.Correct)
	v.answered = c.last

	threshold := v.threshold(rule, predict)
	if !a.Correct {
		v.shorten(threshold, predict)
	} else if threshold > 0 && v.hasEnoughVariety(rule, a.Skill) {
		v.extend(threshold, predict)
	}
	// A correct answer keeps Earned after mastery has expired, so that the skill remains due for review.
	v.Earned = v.lasts > 0 || (v.Earned && a.Correct)
}

func (v *Verdict) countRetry(correct bool) {
	v.Retries++
	if correct {
		v.CorrectRetries++
	}
}

// shorten reduces v.lasts until P(correct) reaches the threshold in the longest pause range that is still mastered. A
// threshold of 0 means that the skill cannot be mastered, so it ends mastery immediately.
func (v *Verdict) shorten(threshold float64, predict func(pause int64) float32) {
	if threshold == 0 {
		v.lasts = 0
		return
	}
	for v.lasts > 0 {
		p := float64(predict(pauseStarts[v.lasts-1]))
		if p >= threshold {
			return
		}
		v.lasts--
	}
}

// extend increases v.lasts by one pause range at a time, for as long as P(correct) in the next range reaches the
// threshold.
func (v *Verdict) extend(threshold float64, predict func(pause int64) float32) {
	for v.lasts < Pauses && float64(predict(pauseStarts[v.lasts])) >= threshold {
		v.lasts++
	}
}

// hasEnoughVariety reports whether the correct answers were on enough different items for the skill to be mastered.
// Variety is not required if mastery has already been earned, or if the skill does not have several known items.
func (v *Verdict) hasEnoughVariety(rule *Rule, skill int64) bool {
	return v.Earned || v.variety.isVaried(v.Answers) || !rule.needsVariety(skill)
}

// threshold returns the P(correct) that the skill must reach after the last answer. It returns 0 if the skill cannot be
// mastered at any P(correct).
func (v *Verdict) threshold(rule *Rule, predict func(pause int64) float32) float64 {
	if !v.Sufficient() {
		return 0
	}
	fitted := rule.thresholds.Threshold(v.Answers)
	// The fitted threshold applies without a long run, and also if mastery never expires and so cannot be extended.
	if v.run < rule.longRun || v.lasts == Pauses {
		return fitted
	}

	// A long run of correct answers lowers the threshold to just below the current P(correct), but never to 0.
	lowered := max(float64(predict(0))-longRunMargin, math.SmallestNonzeroFloat64)
	if fitted == 0 {
		return lowered
	}
	return min(fitted, lowered)
}

// Mastered reports whether the skill is mastered at a time, in Unix milliseconds. A time before the student's last answer,
// such as 0, means the time of that answer.
func (v *Verdict) Mastered(c Clock, at int64) bool { return v.holdsAt(max(at, c.last)) }

// WasMastered reports whether the skill was mastered just after the last answer on it.
func (v *Verdict) WasMastered() bool { return v.lasts > 0 }

// Judgement is the result of a verdict at one time.
type Judgement struct {
	Status   string // see wire.Mastery.Status
	Mastered string // see wire.Mastery.Mastered
	Lapsed   bool   // see wire.Mastery.Lapsed
}

// Unfinished returns the judgement for a skill that is not done. Such a skill is neither learned nor due for review.
func (j Judgement) Unfinished() Judgement {
	if j.Mastered == wire.Mastered {
		j.Mastered = wire.NotMastered
	}
	return Judgement{Status: wire.StatusLearning, Mastered: j.Mastered}
}

// At returns the verdict's Judgement at the given time, which is interpreted as in Mastered.
func (v *Verdict) At(rule *Rule, c Clock, at int64) Judgement {
	j := Judgement{Status: wire.StatusLearning}
	if v.Mastered(c, at) {
		j.Status = wire.StatusLearned
	} else if v.Earned {
		j.Status = wire.StatusDue
	}
	if rule.promise == nil {
		return j // the job set no target, so there is only a status
	}

	neverWrong := v.Correct == v.Answers
	switch {
	case !rule.Promises():
		j.Mastered = wire.NoPromise
	case j.Status == wire.StatusLearned:
		j.Mastered = wire.Mastered
	// The student has made no error, but no threshold exists for this number of answers.
	case !v.Earned && neverWrong && rule.thresholds.Threshold(v.Answers) == 0:
		j.Mastered = wire.TooFew
	default:
		j.Mastered = wire.NotMastered
		j.Lapsed = v.Earned
	}
	return j
}

// holdsAt reports whether the skill is still mastered at a time in Unix milliseconds. Mastery does not expire if it
// covers all pause ranges, or if the time of the last answer is unknown.
func (v *Verdict) holdsAt(at int64) bool {
	if v.lasts == 0 {
		return false
	}
	neverExpires := v.lasts == Pauses || v.answered == 0
	return neverExpires || at-v.answered < pauseStarts[v.lasts]
}

package advice

import (
	"math"
	"math/bits"

	"cohort/coordinator/wire"
)

// day is a day in milliseconds.
const day = 24 * 3600e3

// Thresholds for the probability that a student knows a skill.
const (
	// MoveOn is the probability at which a skill needs no more practice, and satisfies prerequisites. It is the
	// customary criterion of knowledge tracing (Corbett and Anderson 1995).
	MoveOn = 0.95
	// reopenBelow is the probability below which errors reopen a skill, and a pause makes it due for review.
	reopenBelow = 0.75
	// maxKnown caps the probability, so that two errors in a row reopen a skill after any number of correct answers.
	maxKnown = 0.99
	// maxStuck is the probability below which a student shows no progress.
	maxStuck = 0.6
)

const (
	// stuckAnswers is the number of answers after which a student without progress is stuck. Beck and Gong (2013) call
	// this wheel-spinning.
	stuckAnswers = 10
	// spacingGain is how many days a correct answer adds to the half-life, for each day since the previous answer.
	spacingGain = 3
)

// Belief is the probability that one student knows one skill, by Bayesian knowledge tracing with forgetting.
type Belief struct {
	prior    float64
	known    float64 // just after the last answer
	halfLife float64 // in milliseconds
	answered int64   // time of the last answer in Unix milliseconds; 0 if unknown

	isDone bool   // known has reached MoveOn, and no error has taken it below reopenBelow since
	tries  int32  // answers since the skill was last done
	wrong  uint16 // bit k is set if the answer k places before the last was wrong
}

// NewBelief returns the belief before the first answer. halfLife is in days.
func NewBelief(t wire.Tracing, halfLife float64) Belief {
	return Belief{prior: t.Prior, known: t.Prior, halfLife: halfLife * day}
}

// KnownAt returns the probability of knowing the skill at a time in Unix milliseconds. After the last answer, the part
// above the prior halves with each half-life. The probability does not decay if it is at or below the prior, or if the
// time of the last answer is unknown.
func (b *Belief) KnownAt(at int64) float64 {
	if b.answered == 0 || at <= b.answered || b.known <= b.prior {
		return b.known
	}
	pause := float64(at - b.answered)
	retained := math.Exp2(-pause / b.halfLife)
	return b.prior + (b.known-b.prior)*retained
}

// Add updates the belief with an answer. It returns the probability that the belief assigned to the answer's outcome
// before the update. at is in Unix milliseconds, or 0 if it is unknown.
//
// easiness is the item's value in wire.Curriculum.Easiness. On an easy item, a correct answer is weaker evidence, and a
// wrong answer is stronger evidence.
func (b *Belief) Add(t wire.Tracing, easiness float64, correct bool, at int64) (likelihood float64) {
	ifKnown, ifNot := chancesOf(t, easiness)
	if !correct {
		ifKnown = 1 - ifKnown
		ifNot = 1 - ifNot
	}

	// Apply Bayes' rule, and then add the chance of learning from the question.
	before := b.KnownAt(at)
	likelihood = before*ifKnown + (1-before)*ifNot
	known := before * ifKnown / likelihood
	b.known = min(known+(1-known)*t.Learn, maxKnown)

	// Spacing effect: a correct answer after a pause slows down later forgetting.
	if correct && b.answered != 0 && at > b.answered {
		b.halfLife += spacingGain * float64(at-b.answered)
	}
	b.answered = at

	// Only a correct answer can finish the skill, and only a wrong answer can reopen it.
	b.wrong <<= 1
	b.tries++
	if correct {
		b.isDone = b.isDone || b.known >= MoveOn
	} else {
		b.wrong |= 1
		b.isDone = b.isDone && b.known >= reopenBelow
	}
	if b.isDone {
		b.tries = 0
	}
	return likelihood
}

// chancesOf returns the probability of a correct answer to an item for a student who knows its skill, and for a student
// who does not.
func chancesOf(t wire.Tracing, easiness float64) (ifKnown, ifNot float64) {
	if easiness == 0 {
		return 1 - t.Slip, t.Guess
	}
	oddsRatio := math.Exp(easiness)
	addEasiness := func(p float64) float64 { return p * oddsRatio / (p*oddsRatio + 1 - p) } // adds to the logit of p
	return addEasiness(1 - t.Slip), addEasiness(t.Guess)
}

// isStuck reports whether the student has many answers on the skill, and shows no progress. That needs at least
// stuckAnswers answers since the skill was last done, a probability below maxStuck, and errors in at least half of the
// last stuckAnswers answers.
func (b *Belief) isStuck() bool {
	const recentMask = 1<<stuckAnswers - 1
	recentWrong := bits.OnesCount16(b.wrong & recentMask)
	isOftenWrong := 2*recentWrong >= stuckAnswers
	return b.tries >= stuckAnswers && b.known < maxStuck && isOftenWrong
}

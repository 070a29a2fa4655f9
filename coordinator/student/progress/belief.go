package progress

import (
	"math"

	"cohort/coordinator/wire"
)

// Thresholds for the probability that a student knows a skill.
const (
	// MoveOn is the probability at which a skill is done. It is the customary criterion of knowledge tracing (Corbett and
	// Anderson 1995).
	MoveOn = 0.95
	// ReviewBelow is the probability below which a done skill is due for review.
	ReviewBelow = 0.75
	// maxKnown caps the probability, so that two errors in a row call for a review after any number of correct answers.
	maxKnown = 0.99
)

const (
	// HalfLife is the number of days in which a student forgets half of a skill that was learned in one sitting.
	HalfLife = 60
	// spacingGain is how many days a correct answer adds to the half-life, for each day since the previous answer.
	spacingGain = 3
	// day is a day in milliseconds.
	day = 24 * 3600e3
	// minGuess is the lowest chance of guessing, because a student can rule out most of a long list of options.
	minGuess = 0.1
)

// Tracing returns the parameters by which progress is assessed. With them, a new student finishes a skill with three correct
// answers in a row.
func Tracing() wire.Tracing { return wire.Tracing{Prior: 0.25, Learn: 0.15, Guess: 0.25, Slip: 0.1} }

// WithOptions returns the parameters for a question with the given number of options. 0 means that the number is unknown.
func WithOptions(t wire.Tracing, options uint8) wire.Tracing {
	if options > 1 {
		t.Guess = max(1/float64(options), minGuess)
	}
	return t
}

// Belief is the probability that one student knows one skill, by Bayesian knowledge tracing with forgetting. Its products are
// converted before they are added, so that no CPU fuses the two operations.
type Belief struct {
	known    float64 // just after the last answer
	floor    float64 // the limit of forgetting
	brought  float64 // the fraction of known that stands for knowing the skill before any practice
	halfLife float64 // in milliseconds
	answered int64   // time of the last answer in Unix milliseconds; 0 if unknown
	isSecure bool
}

// NewBelief returns the belief before the first answer. It starts at prior, and pauses take it towards floor. halfLife is in
// days.
func NewBelief(prior, floor, halfLife float64) Belief {
	return Belief{known: prior, floor: floor, brought: 1, halfLife: halfLife * day}
}

// IsSecure reports whether a correct answer has taken the probability to MoveOn, and no error has taken it below ReviewBelow
// since. A pause alone does not undo that.
func (b *Belief) IsSecure() bool { return b.isSecure }

// KnownAt returns the probability of knowing the skill at a time in Unix milliseconds. After the last answer, the part above
// the floor halves with each half-life. Nothing is forgotten if the time of that answer is unknown.
func (b *Belief) KnownAt(at int64) float64 {
	if b.answered == 0 || at <= b.answered || b.known <= b.floor {
		return b.known
	}
	pause := float64(at - b.answered)
	retained := math.Exp2(-pause / b.halfLife)
	return b.floor + float64((b.known-b.floor)*retained)
}

// Add updates the belief with an answer. It returns the probability that the belief gave to the answer's outcome. at is in
// Unix milliseconds, or 0 if it is unknown.
func (b *Belief) Add(t wire.Tracing, correct bool, at int64) (likelihood float64) {
	ifKnown, ifNot := t.Slip, 1-t.Guess
	if correct {
		ifKnown, ifNot = 1-t.Slip, t.Guess
	}

	// Apply Bayes' rule, and then add the chance of learning from the question.
	before := b.KnownAt(at)
	likelihood = float64(before*ifKnown) + float64((1-before)*ifNot)
	knew := before * ifKnown / likelihood
	knows := knew + float64((1-knew)*t.Learn)
	b.brought *= knew / knows
	b.known = min(knows, maxKnown)

	// Spacing effect: a correct answer after a pause slows down later forgetting.
	if correct && b.answered != 0 && at > b.answered {
		b.halfLife += float64(spacingGain * (at - b.answered))
	}
	b.answered = at

	if correct {
		b.isSecure = b.isSecure || b.known >= MoveOn
	} else {
		b.isSecure = b.isSecure && b.known >= ReviewBelow
	}
	return likelihood
}

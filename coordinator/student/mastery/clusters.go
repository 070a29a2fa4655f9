package mastery

import (
	"math"
	"math/big"

	"cohort/coordinator/wire"
)

// clusters measures how often students answer correctly on skills that count as mastered. A moment is a question on
// such a skill, and contributes the student's next few answers on that skill. Each student is one statistical cluster,
// because a student's answers are not independent. The sums are integers, so they do not depend on the order of the
// students.
type clusters struct {
	students       int64
	moments        int64 // number of moments; each contributes nextAnswers answers
	correct        int64 // number of those answers that were correct
	momentsSquared int64 // sum over the students of moments²
	correctSquared int64
	product        int64 // sum over the students of moments × correct
}

// add adds a student, unless the student has no moments.
func (c *clusters) add(moments, correct int64) {
	if moments == 0 {
		return
	}
	c.students++
	c.moments += moments
	c.correct += correct
	c.momentsSquared += moments * moments
	c.correctSquared += correct * correct
	c.product += moments * correct
}

// merge adds the students of o.
func (c *clusters) merge(o clusters) {
	c.students += o.students
	c.moments += o.moments
	c.correct += o.correct
	c.momentsSquared += o.momentsSquared
	c.correctSquared += o.correctSquared
	c.product += o.product
}

// fractionCorrect returns the fraction of the next answers that are correct.
func (c *clusters) fractionCorrect() *big.Rat { return big.NewRat(c.correct, nextAnswers*c.moments) }

// isBelow reports whether the fraction of correct answers is below a target. There must be at least one moment.
func (c *clusters) isBelow(target *big.Rat) bool { return c.fractionCorrect().Cmp(target) < 0 }

// variance returns the variance of fractionCorrect, using the ratio estimator for cluster samples (Cochran, Sampling Techniques,
// 1977). The result is never below the variance for independent answers. If all answers are correct or all are wrong,
// it assumes a fraction of about 15/16 instead, so that the variance is not zero.
func (c *clusters) variance() *big.Rat {
	if c.correct == 0 || c.correct == nextAnswers*c.moments {
		// This approximates p × (1 − p) / n for p = 15/16, with one observation per moment and four extra observations.
		return big.NewRat(1, 16*(c.moments+4))
	}
	answers := big.NewRat(nextAnswers*c.moments, 1)

	// clustered = Σ (correct − ratio × moments)² × students / (students − 1) / answers², summed over the students
	ratio := big.NewRat(c.correct, c.moments)
	crossTerm := multiplyRats(ratio, big.NewRat(2*c.product, 1))
	squareTerm := multiplyRats(multiplyRats(ratio, ratio), big.NewRat(c.momentsSquared, 1))
	clustered := big.NewRat(c.correctSquared, 1)
	clustered.Sub(clustered, crossTerm)
	clustered.Add(clustered, squareTerm)
	clustered.Mul(clustered, big.NewRat(c.students, max(1, c.students-1)))
	clustered.Quo(clustered, multiplyRats(answers, answers))

	// independent = p × (1 − p) / answers
	p := c.fractionCorrect()
	complement := new(big.Rat).Sub(big.NewRat(1, 1), p)
	independent := multiplyRats(p, complement)
	independent.Quo(independent, answers)

	if clustered.Cmp(independent) < 0 {
		return independent
	}
	return clustered
}

// multiplyRats returns a × b as a new number.
func multiplyRats(a, b *big.Rat) *big.Rat { return new(big.Rat).Mul(a, b) }

// confirms reports whether at least MinStudents students show, with 95 % confidence, that the fraction of correct
// answers reaches the given value. It uses exact rational arithmetic.
func (c *clusters) confirms(target *big.Rat) bool {
	if c.students < MinStudents {
		return false
	}
	margin := new(big.Rat).Sub(c.fractionCorrect(), target)
	if margin.Sign() < 0 {
		return false
	}

	// Test margin ≥ z × standard error. Both sides are squared, because a square root would not be exact.
	z := big.NewRat(1645, 1000) // one-sided 95 % quantile of the normal distribution
	marginSquared := multiplyRats(margin, margin)
	requiredSquared := multiplyRats(multiplyRats(z, z), c.variance())
	return marginSquared.Cmp(requiredSquared) >= 0
}

// check converts the sums to a wire.MasteryCheck.
func (c *clusters) check() wire.MasteryCheck {
	if c.moments == 0 {
		return wire.MasteryCheck{}
	}
	variance, _ := c.variance().Float64()
	return wire.MasteryCheck{Answers: nextAnswers * c.moments, Correct: c.correct, StandardError: math.Sqrt(variance)}
}

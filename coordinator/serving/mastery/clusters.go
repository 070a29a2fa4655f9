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

// variance returns the variance of fractionCorrect, using the ratio estimator for cluster samples (Cochran, Sampling Techniques,
// 1977). The result is never below the variance for independent answers. If all answers are correct or all are wrong,
// it assumes a fraction of about 15/16 instead, so that the variance is not zero.
func (c *clusters) variance() *big.Rat {
	if c.correct == 0 || c.correct == nextAnswers*c.moments {
		return big.NewRat(1, 16*(c.moments+4))
	}
	ratio := big.NewRat(c.correct, c.moments)
	term := new(big.Rat)
	sum := big.NewRat(c.correctSquared, 1)
	sum.Sub(sum, term.Mul(ratio, big.NewRat(2*c.product, 1)))
	sum.Add(sum, term.Mul(term.Mul(ratio, ratio), big.NewRat(c.momentsSquared, 1)))
	sum.Mul(sum, big.NewRat(c.students, max(1, c.students-1)))
	sum.Quo(sum, term.Mul(big.NewRat(nextAnswers*c.moments, 1), big.NewRat(nextAnswers*c.moments, 1)))
	share := c.fractionCorrect()
	independent := new(big.Rat).Mul(share, term.Sub(big.NewRat(1, 1), share))
	independent.Quo(independent, big.NewRat(nextAnswers*c.moments, 1))
	if sum.Cmp(independent) < 0 {
		return independent
	}
	return sum
}

// confirms reports whether at least MinStudents students show, with 95 % confidence, that the fraction of correct
// answers reaches the given value. It uses exact rational arithmetic.
func (c *clusters) confirms(correct *big.Rat) bool {
	if c.students < MinStudents {
		return false
	}
	above := c.fractionCorrect()
	if above.Sub(above, correct).Sign() < 0 {
		return false
	}
	quantile := big.NewRat(1645, 1000) // one-sided 95 % quantile of the normal distribution
	bound := quantile.Mul(quantile.Mul(quantile, quantile), c.variance())
	return above.Mul(above, above).Cmp(bound) >= 0
}

// check converts the sums to a wire.MasteryCheck.
func (c *clusters) check() wire.MasteryCheck {
	if c.moments == 0 {
		return wire.MasteryCheck{}
	}
	variance, _ := c.variance().Float64()
	return wire.MasteryCheck{Answers: nextAnswers * c.moments, Correct: c.correct, StandardError: math.Sqrt(variance)}
}

package itemreport

import (
	"math"

	"cohort/coordinator/wire"
)

// z95 is the quantile of the normal distribution for a two-sided 95 % interval.
const z95 = 1.96

// estimate is a value with its standard error.
type estimate struct{ value, stdErr float64 }

// minus returns the difference of two independent estimates.
func (e estimate) minus(o estimate) estimate {
	return estimate{value: e.value - o.value, stdErr: math.Hypot(e.stdErr, o.stdErr)}
}

// z returns the distance from 0 in standard errors.
func (e estimate) z() float64 { return math.Abs(e.value) / e.stdErr }

// interval returns the value with its 95 % confidence interval.
func (e estimate) interval() wire.Estimate {
	return wire.Estimate{Value: e.value, Low: e.value - z95*e.stdErr, High: e.value + z95*e.stdErr}
}

// easiness fits the Rasch model to a table. A weak prior keeps the result finite if all answers are correct or all are wrong.
func (t *table) easiness() estimate {
	const slopeVariance = 1e-9 // fixes the slope at 1, as in the Rasch model
	intercept, _ := t.regress(slopeVariance)
	return intercept
}

// slope returns the slope of a logistic regression on ability. It is 1 for a typical item, and the prior keeps it near
// 1 if there are few answers.
func (t *table) slope() estimate {
	const slopeVariance = 0.5
	_, slope := t.regress(slopeVariance)
	return slope
}

// regress fits a logistic regression, in which the slope has a normal prior around 1 with a given variance.
func (t *table) regress(slopeVariance float64) (intercept, slope estimate) {
	const interceptVariance, maxSteps, tolerance = 16, 30, 1e-4
	slope.value = 1
	for range maxSteps {
		// Newton's method: g is the gradient of the log posterior, and h is its negative Hessian. Index 0 stands for the
		// intercept, and index 1 for the slope. Both start with the terms of the priors.
		g0 := -intercept.value / interceptVariance
		g1 := (1 - slope.value) / slopeVariance
		h00 := 1.0 / interceptVariance
		h01 := 0.0
		h11 := 1 / slopeVariance
		for bin, c := range t {
			if c.students == 0 {
				continue
			}
			x := abilityOf(bin)
			p := sigmoid(intercept.value + slope.value*x)
			residual := c.correct - c.students*p
			weight := c.students * p * (1 - p)
			g0 += residual
			g1 += residual * x
			h00 += weight
			h01 += weight * x
			h11 += weight * x * x
		}

		// Solve h·d = g for the step d, and limit its elements to 1. The standard errors come from the inverse of h.
		det := h00*h11 - h01*h01
		d0 := (h11*g0 - h01*g1) / det
		d1 := (h00*g1 - h01*g0) / det
		damping := max(1, math.Abs(d0), math.Abs(d1))
		intercept = estimate{value: intercept.value + d0/damping, stdErr: math.Sqrt(h11 / det)}
		slope = estimate{value: slope.value + d1/damping, stdErr: math.Sqrt(h00 / det)}
		if math.Abs(d0)+math.Abs(d1) < tolerance {
			break
		}
	}
	return intercept, slope
}

// fractionCorrect returns the fraction of correct answers, with its 95 % Wilson score interval. An empty table has the
// interval [0, 1].
func (t *table) fractionCorrect() wire.Estimate {
	n, correct := t.total()
	if n == 0 {
		return wire.Estimate{High: 1}
	}
	center := (correct + z95*z95/2) / (n + z95*z95)
	margin := z95 * math.Sqrt(correct*(n-correct)/n+z95*z95/4) / (n + z95*z95)
	return wire.Estimate{Value: correct / n, Low: max(center-margin, 0), High: min(center+margin, 1)}
}

// byAbility merges the bins into a few groups of about equal size. Every group is large enough not to reveal an
// individual student. A table with fewer than minSize students has no groups.
func (t *table) byAbility() (groups []wire.AbilityGroup) {
	const maxGroups, minSize = 6, 5
	remaining, _ := t.total()
	targetSize := max(remaining/maxGroups, minSize)

	var students, correct, abilitySum float64 // of the current group
	for bin, c := range t {
		students += c.students
		correct += c.correct
		abilitySum += c.students * abilityOf(bin)
		remaining -= c.students

		isFull := students >= targetSize && remaining >= minSize // the remaining students must be able to form a group
		isLast := students >= minSize && remaining == 0
		if isFull || isLast {
			groups = append(groups, wire.AbilityGroup{
				Ability:  abilitySum / students,
				Students: int64(students),
				Correct:  int64(correct),
			})
			students = 0
			correct = 0
			abilitySum = 0
		}
	}
	return groups
}

// upperTail returns the probability that a standard normal variable exceeds z.
func upperTail(z float64) float64 { return math.Erfc(z/math.Sqrt2) / 2 }

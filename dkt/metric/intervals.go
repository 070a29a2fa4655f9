package metric

import (
	"errors"
	"math"
	"slices"
)

// Interval is an estimate with the bounds of its 95 % confidence interval.
type Interval struct{ Value, Low, High float64 }

// Sample has one model's logits for the answers of some students. The slices have the same length.
type Sample struct {
	Logits  []float32
	Right   []uint8 // 0 or 1
	Student []int32 // number of the student who answered; the numbers start at 0 and have no gaps
}

// Intervals returns the AUC and the calibration error, with confidence intervals from a bootstrap over students. auc is
// nil if all answers are correct or all are wrong. The resamples depend only on seed. A resample takes time
// proportional to the number of students, not answers, because both metrics are computed from per-student sums.
//
// The AUC of a resample is its first-order approximation, see Influence.
//
// Percentiles would not work for the calibration error. It is a sum of absolute values, so noise only increases it, and
// every resample of a perfectly calibrated model has a positive error. Instead, the bootstrap estimates how far the
// residuals of the bins are from their true values, in the L1 norm. By the triangle inequality, the calibration error is
// at most that far from its true value. This interval is conservative, and it can include 0.
func (s Sample) Intervals(seed uint32, resamples int) (auc *Interval, calibration Interval, err error) {
	influence, err := NewInfluence(s.Logits, s.Right, s.Student)
	if err != nil && !errors.Is(err, ErrOneClass) {
		return nil, calibration, err
	}
	students := s.sumByStudent(influence)
	counts := slices.Repeat([]int32{1}, len(students))
	all := weightedSum(students, counts)
	shifts := make([]float64, resamples)
	distances := make([]float64, resamples)
	for k := range resamples {
		drawStudents(counts, seed, uint32(k))
		drawn := weightedSum(students, counts)
		shifts[k] = drawn.influence
		distances[k] = drawn.distance(&all)
	}
	slices.Sort(shifts)
	slices.Sort(distances)
	margin := quantile(distances, 0.95)
	calibration = intervalAround(all.distance(&studentSums{answers: 1}), -margin, margin)
	if influence.Students != nil {
		auc = new(intervalAround(influence.AUC, quantile(shifts, 0.025), quantile(shifts, 0.975)))
	}
	return auc, calibration, nil
}

// intervalAround returns the interval from value+low to value+high, widened to include value and clamped to [0, 1].
func intervalAround(value, low, high float64) Interval {
	value = min(value, 1)
	return Interval{value, max(value+min(low, 0), 0), min(value+max(high, 0), 1)}
}

// studentSums has sums over the answers of one or more students.
type studentSums struct {
	residuals [bins]float64 // predicted minus observed, by calibration bin
	answers   float64
	influence float64 // influence on the AUC
}

func (s Sample) sumByStudent(influence Influence) []studentSums {
	students := make([]studentSums, slices.Max(s.Student)+1)
	for k, z := range s.Logits {
		p, _ := logistic(float64(z))
		sums := &students[s.Student[k]]
		sums.residuals[binOf(p)] += p - float64(s.Right[k])
		sums.answers++
	}
	for k, value := range influence.Students {
		students[k].influence = value
	}
	return students
}

// weightedSum sums the students, weighting each by its count.
func weightedSum(students []studentSums, counts []int32) (sum studentSums) {
	for k, count := range counts {
		if count == 0 {
			continue
		}
		n := float64(count)
		s := &students[k]
		for bin := range bins {
			sum.residuals[bin] += float64(n * s.residuals[bin])
		}
		sum.answers += float64(n * s.answers)
		sum.influence += float64(n * s.influence)
	}
	return sum
}

// distance returns the L1 distance between the residuals per answer of two sums.
func (s *studentSums) distance(other *studentSums) (d float64) {
	for bin := range bins {
		d += math.Abs(s.residuals[bin]/s.answers - other.residuals[bin]/other.answers)
	}
	return d
}

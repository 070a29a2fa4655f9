package metric

import (
	"math"

	"cohort/kernels"
)

// bins is the number of equal-width bins of [0, 1] in which calibration is measured.
const bins = 10

// Bin summarises the answers whose predicted P(correct) lies between Low and High.
type Bin struct {
	Low       float64 `json:"low"`
	High      float64 `json:"high"`
	Predicted float64 `json:"predicted"` // mean P(correct); 0 for an empty bin
	Observed  float64 `json:"observed"`  // fraction of correct answers; 0 for an empty bin
	Answers   int64   `json:"answers"`
}

// Calibration returns the ten bins from which the calibration error is computed. z holds the logits and right the
// labels, 0 or 1. They must have the same length.
func Calibration(z []float32, right []uint8) []Bin {
	var t calibrationBins
	for k, v := range z {
		p, _ := logistic(float64(v))
		t.add(p, float64(right[k]))
	}
	table := make([]Bin, bins)
	for k := range table {
		b := Bin{Low: float64(k) / bins, High: float64(k+1) / bins, Answers: int64(t.count[k])}
		if b.Answers > 0 {
			b.Predicted = t.predicted[k] / t.count[k]
			b.Observed = t.observed[k] / t.count[k]
		}
		table[k] = b
	}
	return table
}

// CalibrationError returns the same calibration error as Compute, but also works if all answers are correct or all are
// wrong. z must not be empty.
func CalibrationError(z []float32, right []uint8) float64 {
	var t calibrationBins
	for k, v := range z {
		p, _ := logistic(float64(v))
		t.add(p, float64(right[k]))
	}
	return t.totalError() / float64(len(z))
}

// logistic returns P(correct) for a logit x, and exp(−|x|).
func logistic(x float64) (p, e float64) {
	e = kernels.Exp(-math.Abs(x))
	if x > 0 {
		return 1 / (1 + e), e
	}
	return e / (1 + e), e
}

// calibrationBins holds each bin's sum of predicted probabilities, sum of outcomes, and number of answers.
type calibrationBins struct{ predicted, observed, count [bins]float64 }

// binOf returns the calibration bin of a probability.
func binOf(p float64) int { return min(int(float64(p*bins)), bins-1) }

func (t *calibrationBins) add(p, y float64) {
	bin := binOf(p)
	t.predicted[bin] += p
	t.observed[bin] += y
	t.count[bin]++
}

// totalError returns the calibration error times the number of answers.
func (t *calibrationBins) totalError() float64 {
	var gap float64
	for k := range t.count {
		gap += math.Abs(t.predicted[k] - t.observed[k])
	}
	return gap
}

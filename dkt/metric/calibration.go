package metric

import (
	"math"

	"cohort/kernels"
)

// bins is the number of equal parts of [0, 1] that calibration is measured in.
const bins = 10

// Bin summarises the answers whose predicted P(right) lies between Low and High.
type Bin struct {
	Low       float64 `json:"low"`
	High      float64 `json:"high"`
	Predicted float64 `json:"predicted"` // mean P(right); 0 without answers
	Observed  float64 `json:"observed"`  // share right; 0 without answers
	Answers   int64   `json:"answers"`
}

// Calibration returns the ten bins that the calibration error is computed from. z has the logits
// and right the answers, 0 or 1, of the same length.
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
			b.Predicted, b.Observed = t.predicted[k]/t.count[k], t.observed[k]/t.count[k]
		}
		table[k] = b
	}
	return table
}

// CalibrationError returns the calibration error that Compute measures, also if all answers are right or all are wrong.
// There must be answers.
func CalibrationError(z []float32, right []uint8) float64 {
	var t calibrationBins
	for k, v := range z {
		p, _ := logistic(float64(v))
		t.add(p, float64(right[k]))
	}
	return t.gap() / float64(len(z))
}

// logistic returns P(right) for a logit x, and exp(−|x|).
func logistic(x float64) (p, e float64) {
	e = kernels.Exp(-math.Abs(x))
	if x > 0 {
		return 1 / (1 + e), e
	}
	return e / (1 + e), e
}

// calibrationBins has for each bin the sums of predicted probabilities and of outcomes, and the
// number of answers.
type calibrationBins struct{ predicted, observed, count [bins]float64 }

// binOf returns the calibration bin of a probability.
func binOf(p float64) int { return min(int(float64(p*bins)), bins-1) }

func (t *calibrationBins) add(p, y float64) {
	bin := binOf(p)
	t.predicted[bin] += p
	t.observed[bin] += y
	t.count[bin]++
}

// gap returns the calibration error times the number of answers.
func (t *calibrationBins) gap() float64 {
	var gap float64
	for k := range t.count {
		gap += math.Abs(t.predicted[k] - t.observed[k])
	}
	return gap
}

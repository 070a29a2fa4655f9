// Package metric computes evaluation metrics for predictions, such as AUC and log loss. It ranks
// and classifies by logits instead of probabilities, because distinct logits can round to the same
// probability and create a tie.
package metric

import (
	"errors"
	"fmt"
	"iter"

	"cohort/kernels"
)

// Errors of Compute.
var (
	ErrEmpty    = errors.New("no predicted answers")
	ErrOneClass = errors.New("AUC is undefined: all answers are right, or all are wrong")
)

// Binary holds the metrics of a binary classifier.
type Binary struct {
	AUC         float64 `json:"auc"`               // area under the ROC curve; ties count half
	Accuracy    float64 `json:"accuracy"`          // fraction of answers predicted correctly; z ≥ 0 predicts a correct answer
	F1          float64 `json:"f1"`                // with correct answers as the positive class; 0 without true positives
	LogLoss     float64 `json:"log_loss"`          // mean binary cross-entropy, nats
	Calibration float64 `json:"calibration_error"` // expected calibration error, ten equal bins
	Answers     int64   `json:"answers"`
}

// Compute returns the metrics of the logits z for the labels right, which are 0 or 1. The slices must have the same
// length.
func Compute(z []float32, right []uint8) (Binary, error) {
	if err := checkLogits(z, right); err != nil {
		return Binary{}, err
	}
	auc, err := AUC(z, right)
	if err != nil {
		return Binary{}, err
	}
	t := sumAnswers(z, right)
	return t.metrics(auc), nil
}

// checkLogits returns an error unless the logits have metrics.
func checkLogits(z []float32, right []uint8) error {
	if len(z) != len(right) {
		return fmt.Errorf("the lengths differ: %d logits for %d answers", len(z), len(right))
	}
	if len(z) == 0 {
		return ErrEmpty
	}
	for k, v := range z {
		if v != v {
			return fmt.Errorf("the logit of answer %d is not a number", k)
		}
	}
	return nil
}

// AUC returns the fraction of (correct, wrong) answer pairs in which the correct answer has the higher logit. Ties
// count half. Twice the number of such pairs is an exact integer, so the only rounding is in the final division.
func AUC(z []float32, right []uint8) (float64, error) {
	var twice, rights, wrongs int64 // twice: 2 × the correctly ordered pairs; rights, wrongs: the answers seen so far
	for tieRight, tieWrong := range countTies(z, right) {
		twice += tieRight * (2*wrongs + tieWrong)
		rights += tieRight
		wrongs += tieWrong
	}
	if rights == 0 || wrongs == 0 {
		return 0, ErrOneClass
	}
	return float64(twice) / float64(2*rights*wrongs), nil
}

// countTies yields the numbers of correct and wrong answers for each distinct logit, in ascending order.
func countTies(z []float32, right []uint8) iter.Seq2[int64, int64] {
	sorted := make([]sortEntry, len(z))
	for k, v := range z {
		sorted[k] = sortEntry{sortKey(v), uint32(min(right[k], 1))}
	}
	return countTiesOf(sorted)
}

// countTiesOf is like countTies for entries whose values are the labels. It sorts the entries.
func countTiesOf(sorted []sortEntry) iter.Seq2[int64, int64] {
	sortByKey(sorted)
	return func(yield func(rights, wrongs int64) bool) {
		for at := 0; at < len(sorted); {
			var rights, wrongs int64
			for tie := sorted[at].key; at < len(sorted) && sorted[at].key == tie; at++ {
				rights += int64(sorted[at].value)
				wrongs += int64(1 - sorted[at].value)
			}
			if !yield(rights, wrongs) {
				return
			}
		}
	}
}

// answerSums holds the sums from which all metrics except the AUC follow. The counts are exact.
type answerSums struct {
	hits, found, called float64 // answers that were predicted correctly; true positives; answers predicted to be correct
	loss                float64
	bins                calibrationBins
}

func sumAnswers(z []float32, right []uint8) (t answerSums) {
	for k, v := range z {
		t.add(v, right[k], termsOf(v))
	}
	return t
}

// answerTerms holds the values that are expensive to compute from a logit z.
type answerTerms struct {
	p    float64 // P(correct)
	tail float64 // log(1 + exp(−|z|))
}

func termsOf(z float32) answerTerms {
	p, e := logistic(float64(z))
	return answerTerms{p: p, tail: kernels.Log1p(e)}
}

func (t *answerSums) add(z float32, right uint8, terms answerTerms) {
	x, y := float64(z), float64(right)
	t.loss += terms.tail - float64(x*y)
	if x > 0 {
		t.loss += x
	}
	t.bins.add(terms.p, y)
	if x >= 0 {
		t.hits += y
		t.found += y
		t.called++
	} else {
		t.hits += 1 - y
	}
}

// metricsWithPairs is like metrics, but takes twice the number of correctly ordered pairs; see AUC.
func (t *answerSums) metricsWithPairs(twice int64) (Binary, error) {
	var answers, rights int64
	for k := range bins {
		answers += int64(t.bins.count[k])
		rights += int64(t.bins.observed[k])
	}
	wrongs := answers - rights
	if rights == 0 || wrongs == 0 {
		return Binary{}, ErrOneClass
	}
	return t.metrics(float64(twice) / float64(2*rights*wrongs)), nil
}

// metrics returns the metrics of at least one answer.
func (t *answerSums) metrics(auc float64) Binary {
	var answers, rights float64
	for k := range bins {
		answers = answers + t.bins.count[k]
		rights = rights + t.bins.observed[k]
	}
	b := Binary{AUC: auc, Answers: int64(answers), Accuracy: t.hits / answers, LogLoss: t.loss / answers, Calibration: t.bins.totalError() / answers}
	if t.called+rights > 0 {
		b.F1 = 2 * t.found / (t.called + rights)
	}
	return b
}

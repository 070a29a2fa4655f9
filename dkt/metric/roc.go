package metric

import "slices"

// maxPointDistance limits how many points ROC omits: it omits a point only if the points on either side are within this
// L1 distance of each other. A curve then has at most 102 points.
const maxPointDistance = 0.04

// ROCPoint is a point of an ROC curve: the rates at one threshold of the logits.
type ROCPoint struct {
	FPR float64 `json:"fpr"` // false positive rate: fraction of the wrong answers that are predicted to be correct
	TPR float64 `json:"tpr"` // true positive rate: fraction of the correct answers that are predicted to be correct
}

// ROC returns the ROC curve from (0, 0) to (1, 1), or nil if all answers are correct or all are wrong. It thins out
// points that are close together, which changes the area by less than 0.01. z holds the logits and right the labels, 0
// or 1. They must have the same length.
func ROC(z []float32, right []uint8) []ROCPoint {
	var rights int64
	for _, y := range right {
		rights += int64(y)
	}
	wrongs := int64(len(right)) - rights
	if rights == 0 || wrongs == 0 {
		return nil
	}
	last := ROCPoint{1, 1}
	curve := []ROCPoint{last}
	// Answers with higher logits.
	aboveRight := rights
	aboveWrong := wrongs
	for tieRight, tieWrong := range countTies(z, right) {
		aboveRight -= tieRight
		aboveWrong -= tieWrong
		next := ROCPoint{FPR: float64(aboveWrong) / float64(wrongs), TPR: float64(aboveRight) / float64(rights)}
		if kept := curve[len(curve)-1]; last != kept && kept.FPR-next.FPR+kept.TPR-next.TPR > maxPointDistance {
			curve = append(curve, last)
		}
		last = next
	}
	curve = append(curve, last)
	slices.Reverse(curve)
	return curve
}

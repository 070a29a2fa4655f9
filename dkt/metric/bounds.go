package metric

import "math"

// AUCBounds returns the 95% confidence interval of an AUC, by the formula of Hanley and McNeil (Radiology 143, 1982).
// right and wrong are the numbers of correct and wrong answers, each at least 1.
func AUCBounds(auc float64, right, wrong int) (low, high float64) {
	const deviations = 1.96
	n := float64(right)
	m := float64(wrong)
	square := float64(auc * auc)
	q1 := auc / (2 - auc)
	q2 := 2 * square / (1 + auc)
	variance := (float64(auc*(1-auc)) + float64((n-1)*(q1-square)) + float64((m-1)*(q2-square))) / (n * m)
	margin := float64(deviations * math.Sqrt(max(variance, 0)))
	return max(auc-margin, 0), min(auc+margin, 1)
}

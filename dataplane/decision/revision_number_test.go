package decision_test

import (
	"math"
	"testing"

	"cohort/dataplane/decision"
)

func TestScaleRevision_KeepsTheOrder(t *testing.T) {
	ascending := []int64{math.MinInt64, -5e12, -1, 0, 1, 1_767_225_600, 4e12, 4e12 + 1, 1.8e15, 1.8e18, 1.8e18 + 1, math.MaxInt64}
	for k := 1; k < len(ascending); k++ {
		lower, higher := decision.ScaleRevision(ascending[k-1]), decision.ScaleRevision(ascending[k])
		if lower >= higher {
			t.Errorf("%d and %d become %d and %d, want ascending numbers", ascending[k-1], ascending[k], lower, higher)
		}
	}
}

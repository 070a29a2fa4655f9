package wire_test

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	"cohort/coordinator/wire"
)

// Binning loses no information if each probability is the midpoint of a bin. The AUC must then equal the exact fraction
// of correctly ranked pairs, no matter which gateway counted which answer.
func TestAnswerCounts_AUCEqualsFractionOfCorrectlyRankedPairs(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		bins := rapid.SliceOfN(rapid.IntRange(0, 99), 1, 30).Draw(t, "bins")
		right := rapid.SliceOfN(rapid.Bool(), len(bins), len(bins)).Draw(t, "right")
		var gateways [2]wire.AnswerCounts
		var pairs, won float64
		for i, a := range bins {
			gateways[i%2].Count((float64(a)+0.5)/100, right[i])
			for j, b := range bins {
				if !right[i] || right[j] {
					continue
				}
				pairs++
				switch {
				case a > b:
					won++
				case a == b:
					won += 0.5
				}
			}
		}
		gateways[0].Add(&gateways[1])
		auc, ok := gateways[0].AUC()
		if ok != (pairs > 0) || ok && math.Abs(auc-won/pairs) > 1e-12 {
			t.Fatalf("AUC %v (%v), pairs say %v of %v", auc, ok, won, pairs)
		}
	})
}

func TestAnswerCounts_AcceptsProbabilitiesZeroAndOne(t *testing.T) {
	t.Parallel()
	var c wire.AnswerCounts
	c.Count(1, true)
	c.Count(0, false)
	if auc, ok := c.AUC(); !ok || auc != 1 {
		t.Errorf("AUC %v (%v), want 1", auc, ok)
	}
}

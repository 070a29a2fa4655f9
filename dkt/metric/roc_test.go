package metric

import (
	"math"
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"
)

// area returns the area under a curve, by the trapezoidal rule.
func area(curve []ROCPoint) (sum float64) {
	for k := 1; k < len(curve); k++ {
		a, b := curve[k-1], curve[k]
		sum += (b.FPR - a.FPR) * (a.TPR + b.TPR) / 2
	}
	return sum
}

func checkCurve(t rapid.TB, z []float32, right []uint8, tolerance float64) {
	t.Helper()
	curve := ROC(z, right)
	auc, err := AUC(z, right)
	if err != nil {
		if curve != nil {
			t.Fatalf("%v, but a curve: %v", err, curve)
		}
		return
	}
	if n := len(curve); n < 2 || n > 102 || curve[0] != (ROCPoint{}) || curve[n-1] != (ROCPoint{1, 1}) {
		t.Fatalf("%d points: %v", n, curve)
	}
	for k := 1; k < len(curve); k++ {
		if a, b := curve[k-1], curve[k]; a == b || a.FPR > b.FPR || a.TPR > b.TPR {
			t.Fatalf("%v comes after %v", b, a)
		}
	}
	if got := area(curve); math.Abs(got-auc) > tolerance {
		t.Fatalf("the area is %v, the AUC %v", got, auc)
	}
}

func TestROC_AreaEqualsAUC(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(0, 400).Draw(t, "answers")
		levels := rapid.IntRange(1, 300).Draw(t, "levels")
		seed := rapid.Uint64().Draw(t, "seed")
		r := rand.New(rand.NewPCG(seed, 1))
		z, right := make([]float32, n), make([]uint8, n)
		for k := range z {
			z[k] = float32(r.IntN(levels))
			right[k] = uint8(r.IntN(2))
		}
		checkCurve(t, z, right, 0.01)
	})
}

// Thinning the smooth curve of a large test set barely changes its area.
func TestROC_ThinningPreservesArea(t *testing.T) {
	p := class(rand.New(rand.NewPCG(*seed, 3)), 2000, 10, 0.5, 0.5)
	checkCurve(t, p.Candidate, p.Right, 0.001)
	if n := len(ROC(p.Candidate, p.Right)); n < 40 {
		t.Errorf("%d points", n)
	}
}

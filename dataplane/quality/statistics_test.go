package quality

import (
	"math"
	"testing"
)

func TestStatistics_MatchKnownKSAndPSIValues(t *testing.T) {
	a, b := []int64{1, 2, 1, 0}, []int64{0, 2, 2, 4}
	if up, down := ks(a, b, 4, 8), ks(b, a, 8, 4); up != 0.5 || down != 0.5 {
		t.Errorf("KS is %v one way and %v the other, not 0.5", up, down)
	}
	if ks(a, []int64{2, 4, 2, 0}, 4, 8) != 0 || psi(a, []int64{2, 4, 2, 0}, 0.5, 1) != 0 {
		t.Error("equal shares differ")
	}
	want := 0.25*math.Log(0.5/0.25) + 0.25*math.Log(0.75/0.5)
	if got := psi([]int64{2, 2}, []int64{1, 3}, 0, 0); math.Abs(got-want) > 1e-15 {
		t.Errorf("PSI is %v, not %v", got, want)
	}
	if got := psi([]int64{4, 0}, []int64{2, 2}, 0.5, 0.5); math.IsInf(got, 0) || got < 0.5 {
		t.Errorf("PSI with an empty bin is %v", got)
	}
	f := &comparisonBins{bins: 3}
	x, y := new(sideTotals), new(sideTotals)
	x.n, x.right = [33]int64{0, 100, 100}, [33]int64{0, 50, 50}
	y.n, y.right = [33]int64{0, 100, 100}, [33]int64{0, 50, 75}
	x.finish(1 << 40) // a huge number of students makes the smoothing negligible
	y.finish(1 << 40)
	want = 0.5 * 0.25 * math.Log(3)
	if got := f.skillRate(x, y); math.Abs(got-want) > 1e-9 {
		t.Errorf("PSI within skills is %v, not %v", got, want)
	}
}

func TestAnswerWeight_CapsEachStudentAt32Answers(t *testing.T) {
	for _, c := range [][3]int64{{5, 32, 5 << 16}, {0, 9, 0}, {64, 64, 32 << 16}, {16, 64, 8 << 16}, {maxCount, maxCount, 32 << 16}} {
		if got := answerWeight(c[0], c[1]); got != c[2] {
			t.Errorf("%d of %d answers weigh %d, not %d", c[0], c[1], got, c[2])
		}
	}
}

func TestHistogramCells_AreMonotonic(t *testing.T) {
	last := uint8(0)
	for n := int64(1); n <= maxCount; n += 1 + n/64 {
		c := activityCell(n)
		if c < last || c > last+1 {
			t.Fatalf("%d answers are in cell %d, fewer in %d", n, c, last)
		}
		last = c
	}
	if rateCell(0, 7) != 0 || rateCell(7, 7) != rateCells-1 || rateCell(1, 2) != 64 || activityCell(maxCount) >= activityCells-1 {
		t.Error("cells out of place")
	}
}

// If all accepted students are alike, the bootstrap finds no variation, and the minimum thresholds must apply.
func TestDrift_AppliesMinimumThresholds(t *testing.T) {
	ref := make([]binnedStudent, 60)
	for k := range ref {
		ref[k] = binnedStudent{rate: 64, activity: 9, skills: []binAnswers{{bin: 1, n: 9 << 16, right: 4 << 16}}}
	}
	f := &comparisonBins{bins: 2}
	f.tenth, f.deciles = rateDeciles(ref)
	with := func(odd int) statisticValues {
		cand := append([]binnedStudent{}, ref...)
		for k := range odd {
			cand[k] = binnedStudent{rate: 128, activity: 50, skills: []binAnswers{{bin: unseenBin, n: 9 << 16, right: 9 << 16}}}
		}
		return f.measure(sumOf(cand), sumOf(ref))
	}
	bootstrap := Bootstrap{bins: *f, accepted: ref, candidates: len(ref)}
	bound := bootstrap.thresholds(bootstrap.Run(0, 1), [numStatistics]bool{true, true, true, true, true, true})
	for k, few := range map[int]int{rateKS: 12, activityKS: 12, ratePSI: 11, skillPSI: 5} {
		if v := with(few)[k]; v > bound[k] {
			t.Errorf("%s: %d of 60 students make %v, above %v", statisticNames()[k][1], few, v, bound[k])
		}
		if v := with(few + 4)[k]; v <= bound[k] {
			t.Errorf("%s: %d of 60 students make %v, not above %v", statisticNames()[k][1], few+4, v, bound[k])
		}
	}
}

package metric

import (
	"errors"
	"math"
	"math/rand/v2"
	"testing"
)

func influences(t *testing.T, p Paired) (candidate, baseline Influence) {
	t.Helper()
	candidate, err := NewInfluence(p.Candidate, p.Right, p.Student)
	if err != nil {
		t.Fatal(err)
	}
	if baseline, err = NewInfluence(p.Baseline, p.Right, p.Student); err != nil {
		t.Fatal(err)
	}
	return candidate, baseline
}

func TestInfluence_ComputesAUCWithTies(t *testing.T) {
	t.Logf("seed %d", *seed)
	p := class(rand.New(rand.NewPCG(*seed, 8)), 50, 20, 0.5, 0.5)
	for k, z := range p.Baseline {
		p.Baseline[k] = float32(math.Round(float64(z)))
	}
	candidate, baseline := influences(t, p)
	for k, in := range []Influence{candidate, baseline} {
		want, _ := AUC([][]float32{p.Candidate, p.Baseline}[k], p.Right)
		sum := 0.0
		for _, part := range in.Students {
			sum += part
		}
		if math.Abs(in.AUC-want) > 1e-12 || math.Abs(sum) > 1e-12 {
			t.Errorf("model %d: AUC %v, want %v; the students sum to %v", k, in.AUC, want, sum)
		}
	}
	if d, low, high, err := candidate.Difference(candidate); d != 0 || low != 0 || high != 0 || err != nil {
		t.Errorf("to itself: %v, %v to %v, %v", d, low, high, err)
	}
}

// For two equally good models, about 95% of the intervals contain 0. Treating a student's answers as independent would
// lower the coverage, and treating the two models' errors as independent would raise it.
func TestInfluence_DifferenceIntervalHas95PercentCoverage(t *testing.T) {
	t.Logf("seed %d", *seed)
	const classes = 1000
	r, covered := rand.New(rand.NewPCG(*seed, 9)), 0
	for range classes {
		candidate, baseline := influences(t, class(r, 60, 15, 0.4, 0.4))
		_, low, high, err := candidate.Difference(baseline)
		if err != nil {
			t.Fatal(err)
		}
		if low <= 0 && 0 <= high {
			covered++
		}
	}
	if t.Logf("%d of %d", covered, classes); covered < 920 || covered > 975 {
		t.Errorf("%d of %d intervals have the true difference", covered, classes)
	}
}

func TestInfluence_GivesNoIntervalWithTooFewSharedStudents(t *testing.T) {
	r := rand.New(rand.NewPCG(*seed, 10))
	few, _ := influences(t, class(r, 9, 30, 1, 1))
	more, _ := influences(t, class(r, 20, 30, 1, 1))
	if _, _, _, err := few.Difference(few); !errors.Is(err, ErrFewStudents) {
		t.Errorf("9 students: %v", err)
	}
	if _, _, _, err := more.Difference(few); err == nil {
		t.Error("other students have an interval")
	}
	if _, err := NewInfluence([]float32{1, 2}, []uint8{1, 1}, []int32{0, 1}); !errors.Is(err, ErrOneClass) {
		t.Errorf("right answers alone: %v", err)
	}
}

func TestInfluence_AUCIntervalHas95PercentCoverage(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 11))
	population, _ := influences(t, class(random, 20_000, 20, 0.4, 0.6))
	const samples = 1000
	covered := 0
	for range samples {
		sample, _ := influences(t, class(random, 40, 20, 0.4, 0.6))
		low, high, err := sample.Interval()
		if err != nil {
			t.Fatal(err)
		}
		if low <= population.AUC && population.AUC <= high {
			covered++
		}
	}
	if covered < 925 || covered > 975 {
		t.Errorf("%d of %d intervals cover the AUC, want about 95 %%", covered, samples)
	}
}

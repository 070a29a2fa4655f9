package metric

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func compare(t testing.TB, p Paired) Gain {
	t.Helper()
	g, err := p.Compare(1, 1000)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func TestCompare_AgreesWithTheBootstrap(t *testing.T) {
	// A weak baseline gives a large gain, so that the denominator's error matters.
	for _, baselineNoise := range []float64{0.6, 4} {
		p := class(rand.New(rand.NewPCG(1, 7)), 400, 8, 0.4, baselineNoise)
		want, err := p.Bootstrap(1, 4000)
		if err != nil {
			t.Fatal(err)
		}
		got := compare(t, p)
		width := want.High - want.Low
		isClose := math.Abs(got.Low-want.Low) < 0.06*width && math.Abs(got.High-want.High) < 0.06*width
		if got.Gain != want.Gain || got.Resamples != 0 || !isClose || math.Abs((got.High-got.Low)/width-1) > 0.05 {
			t.Errorf("got %+v, want about %+v without resamples", got, want)
		}
	}
}

func TestCompare_CoversTheTrueGainWith100Students(t *testing.T) {
	const classes = 1000
	r := rand.New(rand.NewPCG(*seed, 7))
	truth := compare(t, class(r, 40_000, 8, 0.4, 0.6)).Gain
	covered := 0
	for range classes {
		if g := compare(t, class(r, 100, 8, 0.4, 0.6)); g.Low <= truth && truth <= g.High {
			covered++
		}
	}
	if covered < 925 || covered > 975 {
		t.Errorf("seed %d: got %d of %d intervals around the true gain, want about 950", *seed, covered, classes)
	}
}

func TestCompare_ResamplesFewerThan100StudentsWithAnswers(t *testing.T) {
	p := class(rand.New(rand.NewPCG(1, 7)), 99, 8, 0.4, 0.6)
	for k := range p.Student {
		p.Student[k] *= 2 // the odd students have no answers
	}
	want, err := p.Bootstrap(1, 1000)
	if got := compare(t, p); err != nil || got != want {
		t.Errorf("got %+v, want %+v (error %v)", got, want, err)
	}
	if got := compare(t, class(rand.New(rand.NewPCG(1, 7)), 100, 8, 0.4, 0.6)); got.Resamples != 0 {
		t.Errorf("100 students: got %d resamples, want 0", got.Resamples)
	}
}

func TestCompare_HandlesEqualModelsAndOneClass(t *testing.T) {
	p := class(rand.New(rand.NewPCG(1, 7)), 200, 8, 0.4, 0.6)
	p.Baseline = p.Candidate
	if got := compare(t, p); got != (Gain{}) {
		t.Errorf("equal models: got %+v, want zeros", got)
	}
	p.Right = slices.Repeat([]uint8{1}, len(p.Right))
	if _, err := p.Compare(1, 1000); !errors.Is(err, ErrOneClass) {
		t.Errorf("only correct answers: got %v, want %v", err, ErrOneClass)
	}
}

func BenchmarkGainInterval(b *testing.B) {
	p := class(rand.New(rand.NewPCG(1, 7)), 2000, 50, 0.4, 0.6)
	for name, method := range map[string]func(uint32, int) (Gain, error){"analytic": p.Compare, "bootstrap": p.Bootstrap} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if _, err := method(1, 1000); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

package itemreport

import (
	"math"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestCount_DoesNotDependOnThreads(t *testing.T) {
	t.Parallel()
	answers := newCatalogue(t, 0).dataset()
	want := Count(answers, func() int { return 1 })
	phase := 0
	got := Count(answers, func() int {
		phase++
		return 1 + phase%5
	})
	if diff := cmp.Diff(want, got, cmp.AllowUnexported(Counts{}, Item{}, period{})); diff != "" {
		t.Errorf("(-one thread +changing threads):\n%s", diff)
	}
}

func TestFitItems_ReadsEveryBlock(t *testing.T) {
	t.Parallel()
	// Item 1 has only the answers after the first block. They are all correct, as their ability predicts.
	const later = 100
	f := &firstAnswers{threads: func() int { return 2 }}
	for k := range predictedAtOnce {
		f.answers = append(f.answers, firstAnswer(k%2))
		f.abilities = append(f.abilities, 0)
	}
	for range later {
		f.answers = append(f.answers, 1<<flagBits|flagCorrect)
		f.abilities = append(f.abilities, 30)
	}
	items := make([]Item, 2)
	center := f.fitItems(items)
	if got := items[1].Easiness; center <= 0 || math.Abs(float64(got-center)) > 1e-6 {
		t.Errorf("got the easiness %v, want the prior's center %v", got, center)
	}
}

package tune_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"cohort/dkt/tune"
)

// lastResults returns each trial's last result, by trial number.
func lastResults(results []tune.Result) map[int]tune.Result {
	last := map[int]tune.Result{}
	for _, r := range results {
		last[r.Number] = r
	}
	return last
}

func TestPruned_ListsTheTrialsThatTrainNoFurther(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(r *rapid.T) {
		s := anyStudy(r)
		_, results := finish(t, s, outcome)
		var want []int
		for number, last := range lastResults(results) {
			if !last.Failed && last.Rung < len(s.Rungs) {
				want = append(want, number)
			}
		}
		slices.Sort(want)
		if diff := cmp.Diff(want, s.Pruned(results)); diff != "" {
			r.Fatalf("pruned trials (-want +got):\n%s", diff)
		}

		known := rapid.IntRange(0, len(results)).Draw(r, "known results")
		for _, number := range s.Pruned(results[:known]) {
			if !slices.Contains(want, number) {
				r.Fatalf("trial %d counts as pruned after %d results, but continues", number, known)
			}
		}
	})
}

func TestPruned_OmitsALoserOfTheLastRung(t *testing.T) {
	t.Parallel()
	s := tune.Study{
		Sampler: tune.Random, Trials: 2, Lag: 1, Rungs: []int{1}, Reduction: 2, Epochs: 2,
		Space:    []tune.Param{{Name: "rate", Low: 0, High: 1}},
		Baseline: map[string]tune.Setting{"rate": {Value: []byte("0.5")}},
	}
	_, results := finish(t, s, func(a tune.Action) tune.Result { return tune.Result{Value: float64(a.Number)} })
	if got := s.Pruned(results); len(got) != 0 {
		t.Errorf("pruned trials = %v, want none, because the baseline always continues", got)
	}
}

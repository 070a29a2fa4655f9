package bench_test

import (
	"testing"

	"cohort/bench"
)

func TestTimeSteps_TimesTheRequestedStepsReproducibly(t *testing.T) {
	for _, load := range []bench.Load{bench.Dense(8), bench.Dense(32).ReKT(20)} {
		t.Run(load.Name, func(t *testing.T) {
			load.Batch = 3
			load.Steps = 5
			var weights []string
			for _, threads := range []int{1, 2} {
				r, err := bench.TimeSteps(t.Context(), load, 4, bench.Hardware{Threads: threads})
				if err != nil {
					t.Fatal(err)
				}
				if r.Steps != 4 {
					t.Errorf("steps = %d, want 4", r.Steps)
				}
				if r.Answers != 15 {
					t.Errorf("answers per step = %v, want 15", r.Answers)
				}
				weights = append(weights, r.Weights)
			}
			if weights[0] == "" || weights[0] != weights[1] {
				t.Errorf("weights = %q, want the same hash twice", weights)
			}
		})
	}
}

package cli

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/bench"
)

func TestBenchRows_DropsMetricsToFitNarrowTerminal(t *testing.T) {
	const name = "gradients/rekt/dense/H=32/B=64/avx512-2"
	results := []bench.Result{
		{Name: "Kernels/memory", Metrics: map[string]bench.Spread{"GB/s": {Median: 20.34}}},
		{Name: "Kernels/" + name, Metrics: map[string]bench.Spread{
			"ns/op": {Median: 999_700}, "answers/s": {Median: 230_011.4}, "percent_of_peak": {Median: 50.71}, "GFLOP/s": {Median: 60},
		}},
	}
	for width, result := range map[int]string{0: "230,011 answers/s, 50.7 % of peak", 100: "230,011 answers/s, 50.7 % of peak", 70: "230,011 answers/s"} {
		want := [][]string{{"BENCHMARK", "TIME", "RESULT"}, {"memory", "-", "20.3 GB/s"}, {name, "1 ms", result}}
		if d := cmp.Diff(want, benchRows(results, width)); d != "" {
			t.Errorf("width %d: %s", width, d)
		}
	}
}

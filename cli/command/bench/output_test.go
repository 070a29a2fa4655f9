package bench

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/bench"
)

func TestBenchRows_ShowsTimeAndTwoMainMetrics(t *testing.T) {
	const name = "gradients/rekt/dense/H=32/B=64/avx512-2"
	results := []bench.Result{
		{Name: "Kernels/memory", Metrics: map[string]bench.Spread{"GB/s": {Median: 20.34}}},
		{Name: "Kernels/" + name, Metrics: map[string]bench.Spread{
			"ns/op": {Median: 999_700}, "answers/s": {Median: 230_011.4}, "percent_of_peak": {Median: 50.71}, "GFLOP/s": {Median: 60},
		}},
	}
	want := [][]string{{"memory", "-", "20.3 GB/s"}, {name, "1 ms", "230,011 answers/s, 50.7 % of peak"}}
	if d := cmp.Diff(want, benchRows(results)); d != "" {
		t.Error(d)
	}
}

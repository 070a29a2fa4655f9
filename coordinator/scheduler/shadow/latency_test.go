package shadow_test

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/scheduler/shadow"
	"cohort/coordinator/wire"
)

// pairs returns n equal pairs whose baseline is version 1.
func pairs(n int, candidateMS, baselineMS float64) []wire.LatencyPair {
	return slices.Repeat([]wire.LatencyPair{{Version: 1, CandidateMS: candidateMS, BaselineMS: baselineMS}}, n)
}

// queued returns three pairs in which the candidate took a second, including the given wait, and the baseline took 50 ms.
func queued(waitMS float64) []wire.LatencyPair {
	return slices.Repeat([]wire.LatencyPair{{Version: 1, CandidateMS: 1000, QueuedMS: waitMS, BaselineMS: 50}}, 3)
}

func TestCompareLatency_RequiresClearlyFasterBaseline(t *testing.T) {
	for _, c := range []struct {
		name       string
		pairs      []wire.LatencyPair
		wantFaster bool
	}{
		{name: "clearly faster", pairs: pairs(3, 300, 150), wantFaster: true},
		{name: "faster, although also above the threshold", pairs: pairs(3, 2000, 400), wantFaster: true},
		{name: "faster on some requests", pairs: slices.Concat(pairs(3, 300, 5), pairs(6, 5, 5)), wantFaster: true},
		{name: "faster even without the candidate's queue", pairs: queued(800), wantFaster: true},
		{name: "faster only because it has no queue", pairs: queued(950)},
		{name: "equally slow", pairs: pairs(9, 300, 290)},
		{name: "slightly faster", pairs: pairs(9, 300, 160)},
		{name: "both within the threshold", pairs: pairs(9, 250, 1)},
		{name: "too few pairs", pairs: pairs(2, 9000, 1)},
		{name: "random delays on both", pairs: slices.Concat(pairs(5, 300, 5), pairs(1, 5, 300))},
		{name: "missing figures", pairs: slices.Concat(pairs(1, 300, 5), pairs(8, 300, 0))},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := shadow.CompareLatency(c.pairs, 1, 250)
			if got.BaselineFaster != c.wantFaster {
				t.Errorf("BaselineFaster = %t, want %t", got.BaselineFaster, c.wantFaster)
			}
		})
	}
}

func TestCompareLatency_ReportsMeansOfMeasuredPairs(t *testing.T) {
	all := slices.Concat(pairs(1, 300, 10), pairs(1, 500, 30), pairs(1, 0, 0))
	want := &wire.LatencyComparison{Version: 1, Requests: 2, CandidateMS: 400, BaselineMS: 20}
	if diff := cmp.Diff(want, shadow.CompareLatency(all, 1, 250)); diff != "" {
		t.Errorf("comparison (-want +got):\n%s", diff)
	}
}

func TestCompareLatency_IgnoresOtherBaselines(t *testing.T) {
	if got := shadow.CompareLatency(pairs(9, 300, 5), 2, 250); got != nil {
		t.Errorf("comparison = %+v, want nil", got)
	}
}

func TestPairs_DropEarlierFigures(t *testing.T) {
	for _, c := range []struct {
		name     string
		interval time.Duration
		want     int
	}{
		{name: "only the window counts", interval: 3 * time.Second, want: 4},
		{name: "very slow pairs still suffice", interval: 11 * time.Second, want: 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			var recent shadow.Pairs
			var added []wire.LatencyPair
			now := time.Unix(0, 0)
			for k := range 20 {
				pair := wire.LatencyPair{CandidateMS: float64(k)}
				now = now.Add(c.interval)
				recent.Add(now, pair)
				added = append(added, pair)
			}
			if diff := cmp.Diff(added[len(added)-c.want:], recent.List()); diff != "" {
				t.Errorf("pairs (-want +got):\n%s", diff)
			}
		})
	}
}

func TestExplainSlowness_BlamesACostlierCandidate(t *testing.T) {
	for work, want := range map[float64]string{1.49: "", 1.5: "it needs 1.5 times the work per answer of version 1"} {
		if got := shadow.ExplainSlowness(wire.LiveStats{RelativeWork: work}, 1); got != want {
			t.Errorf("relative work %g: cause = %q, want %q", work, got, want)
		}
	}
}

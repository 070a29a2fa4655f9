package scale

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// seriesOf returns the measurements that a model predicts, with a step of 40 ms on two cores and a vector of 1 MB.
func seriesOf(m CPUModel) Series {
	s := Series{TwoCores: 40 * time.Millisecond}
	for _, w := range rektWorkers() {
		s.Costs = append(s.Costs, Cost{w, time.Duration(m.seconds(w) * 1e9), 2e6 * float64(w-1) / float64(w)})
	}
	return s
}

func TestFitCPU_RecoversTheModels(t *testing.T) {
	want := []CPUModel{{0.08, 0.001, 0.00005}, {0.008, 0.0003, 0.00005}}
	got := FitCPU([]Series{seriesOf(want[0]), seriesOf(want[1])})
	if diff := cmp.Diff(want, got, cmpopts.EquateApprox(1e-3, 0)); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func TestSeriesStep_AddsSharedWorkOverheadAndNetwork(t *testing.T) {
	m := CPUModel{0.08, 0.001, 0.0001}
	s := seriesOf(m)
	for workers, want := range map[int]time.Duration{
		1:  40 * time.Millisecond,
		8:  (5000 + 1000 + 700 + 200 + 1750) * time.Microsecond,
		20: (2000 + 1000 + 1900 + 200 + 1900) * time.Microsecond,
	} {
		if got, _ := s.Step(m, Setting{workers, 100 * time.Microsecond, 1e9}); got.Round(time.Microsecond) != want {
			t.Errorf("%d workers: got %v, want %v", workers, got, want)
		}
	}
	if report := ReportReKT([]Series{s}); !strings.Contains(report, "(4.8–5.4×)") {
		t.Errorf("got a report without the speedup of 8 workers:\n%s", report)
	}
}

package main

import (
	"strings"
	"testing"
	"time"

	"cohort/bench/chaos"
	"cohort/dataplane/support/envtest"
)

func TestMain(m *testing.M) {
	defer envtest.Isolate()()
	m.Run()
}

func TestSummarize_GivesMedianAndRange(t *testing.T) {
	if got, want := formatMedian([]float64{9, 1, 2, 4}), "3.00 (1.00 to 9.00)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRun_MeasuresSmallClusters(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the binary")
	}
	binary, err := chaos.Build(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	o := options{workload: workload{students: 6, batch: 10}, binary: binary, few: 1, many: 3, runs: 1, idle: 1, idleTime: time.Millisecond}
	var out strings.Builder
	err = run(t.Context(), o, &out)
	if err != nil || !strings.Contains(out.String(), "ratio: ") || !strings.Contains(out.String(), "w2: ") {
		t.Errorf("got %q, %v; want a ratio and the usage of each node", &out, err)
	}
}

package scale

import (
	"context"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"cohort/bench/chaos"
)

// BenchmarkScaleDKT trains dkt with real workers on slower networks and prints the report.
func BenchmarkScaleDKT(b *testing.B) {
	ctx, cancel := context.WithTimeout(b.Context(), 20*time.Minute)
	defer cancel()
	binary, err := chaos.Build(ctx, b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	trial, err := chaos.NewTrial(binary, b.TempDir(), slices.Max(Workers()))
	if err != nil {
		b.Fatal(err)
	}
	defer func() {
		if b.Failed() {
			trial.Logs(os.Stderr)
		}
		if err := trial.Close(); err != nil {
			b.Error(err)
		}
	}()
	for b.Loop() {
		points, err := Measure(ctx, trial)
		if err != nil {
			b.Fatal(err)
		}
		m, err := Fit(points)
		if err != nil {
			b.Fatal(err)
		}
		fmt.Fprintln(os.Stdout, Report(points, m)) // b.Log would truncate the report
	}
}

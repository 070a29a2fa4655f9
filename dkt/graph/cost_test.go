package graph

import (
	"runtime"
	"slices"
	"testing"

	"cohort/dataplane/support/host"
	"cohort/kernels"
	"cohort/kernels/cpu"
)

// gradientEngine is the part of an engine that a training step uses.
type gradientEngine interface {
	Load(p *kernels.Params) error
	Gradients(seqs []kernels.Sequence, d kernels.Dropout, sums *kernels.Sums) error
	Derive(p *kernels.Params, sums *kernels.Sums, out []float32) error
}

// BenchmarkGraphAgainstKernels reports the graph engine's CPU time for the gradient of a training step, divided by that of
// the kernels. It uses the default model and batch size of dkt, and one thread. Each iteration times both engines.
func BenchmarkGraphAgainstKernels(b *testing.B) {
	shape := kernels.Shape{Skills: 100, Embed: 200, Hidden: 200, Layers: 1}
	automatic, err := New(shape, LSTM, 1)
	if err != nil {
		b.Fatal(err)
	}
	defer automatic.Close() //nolint:errcheck // the error does not matter here
	fused, err := cpu.New(shape, cpu.Options{Threads: 1})
	if err != nil {
		b.Fatal(err)
	}
	defer fused.Close() //nolint:errcheck // the error does not matter here

	measureRatio := func() float64 { return timeStep(b, automatic, shape) / timeStep(b, fused, shape) }
	measureRatio() // the first step allocates the engines' buffers
	var ratios []float64
	for b.Loop() {
		ratios = append(ratios, measureRatio())
	}
	slices.Sort(ratios)
	b.ReportMetric(ratios[len(ratios)/2], "median-ratio")
	b.ReportMetric(slices.Min(ratios), "min-ratio")
	b.ReportMetric(slices.Max(ratios), "max-ratio")
	b.Logf("kernels: %s", fused.Path())
}

// timeStep returns the CPU seconds that an engine needs for the gradient of 64 sequences with 2 to 128 answers.
func timeStep(b *testing.B, e gradientEngine, shape kernels.Shape) float64 {
	b.Helper()
	window := fullWindow(shape)
	batch := make([]kernels.Sequence, 64)
	for k := range batch {
		n := 2 * (k + 1)
		batch[k] = kernels.Sequence{ID: uint32(k), In: window.In[:n], Ask: window.Ask[:n], Right: window.Right[:n]}
	}
	params := kernels.InitParams(shape, 1)
	gradient := make([]float32, len(params.Data))
	sums := kernels.NewSums(shape)
	sums.Place(batch)
	runtime.GC() // so that no engine pays for the other engine's garbage

	start := host.CPUTime()
	if err := e.Load(params); err != nil {
		b.Fatal(err)
	}
	if err := e.Gradients(batch, kernels.Dropout{Seed: 1, Rate: 0.1}, sums); err != nil {
		b.Fatal(err)
	}
	if err := e.Derive(params, sums, gradient); err != nil {
		b.Fatal(err)
	}
	return (host.CPUTime() - start).Seconds()
}

package cpu_test

import (
	"math"
	"slices"
	"testing"

	"cohort/kernels"
	"cohort/kernels/cpu"
)

// Gradients in bf16 are close to, but not equal to, those in fp32. Evaluation always uses fp32, as serving does.
func TestBF16_ApproximatesFP32GradientsAndEvaluatesInFP32(t *testing.T) {
	s := kernels.Shape{Skills: 9, Embed: 8, Hidden: 101, Layers: 2}
	seqs := drawn(s, 30, 40)
	var sums [2]*kernels.Sums
	var logits [2][][]float32
	for k := range sums {
		e := open(t, s, cpu.Options{Threads: 2, BF16: k == 1})
		ok(t, e.Load(kernels.InitParams(s, 5)))
		sums[k] = kernels.NewSums(s)
		ok(t, e.Gradients(seqs, kernels.Dropout{Seed: 3, Rate: 0.2}, sums[k]))
		for _, q := range seqs {
			logits[k] = append(logits[k], make([]float32, len(q.In)))
		}
		ok(t, e.Logits(seqs, logits[k]))
	}
	for name, of := range map[string]func(g *kernels.Sums) []int64{
		"table": (*kernels.Sums).T, "Wout": (*kernels.Sums).Wout,
		"U":  func(g *kernels.Sums) []int64 { return g.U(0) },
		"Wx": func(g *kernels.Sums) []int64 { return g.Wx(1) },
	} {
		off, all := 0.0, 0.0
		for k, want := range of(sums[0]) {
			off, all = math.Hypot(off, float64(of(sums[1])[k]-want)), math.Hypot(all, float64(want))
		}
		if off /= all; off > 0.01 || off < 1e-4 {
			t.Errorf("the gradient of %s is off by %g of its norm", name, off)
		}
	}
	if !slices.EqualFunc(logits[0], logits[1], slices.Equal) {
		t.Error("logits depend on the precision of training")
	}
}

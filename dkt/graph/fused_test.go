package graph

import (
	"math"
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"

	"cohort/kernels"
	"cohort/kernels/cpu"
)

// The gradients of the fused kernels match automatic differentiation on small random models. The tolerance is 1e-5 of
// the tensor's largest entry, plus 2^-24. The second term is the rounding error of one probability, which matters when
// the terms of a gradient cancel.
func TestFusedGradients_MatchAutodiff(t *testing.T) {
	if testing.Short() {
		t.Skip("arithmetic of one goroutine, which the race detector makes slow: a run that is not short does it")
	}
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := kernels.Shape{
			Skills: rapid.IntRange(1, 4).Draw(t, "skills"), Embed: rapid.IntRange(1, 5).Draw(t, "embed"),
			Hidden: rapid.IntRange(1, 6).Draw(t, "hidden"), Layers: rapid.IntRange(1, 3).Draw(t, "layers"),
			Kinds: 2 * rapid.IntRange(0, 4).Draw(t, "pairs"), Levels: rapid.IntRange(0, 4).Draw(t, "levels"),
		}
		seed := rapid.Uint32().Draw(t, "seed")
		drop := kernels.Dropout{Seed: seed, Epoch: 3, Rate: rapid.SampledFrom([]float64{0, 0.3}).Draw(t, "dropout")}
		checkFused(t, drawnParams(s, seed), randomSequences(rand.New(rand.NewPCG(1, uint64(seed))), s), drop)
	})
}

// For this seed, unrolling the first sequence's four steps into a single Gorgonia graph would give two nodes the same
// hash.
func TestGradients_AreCorrectDespiteNodeHashCollision(t *testing.T) {
	t.Parallel()
	const seed = 0x2e08b
	s := kernels.Shape{Skills: 1, Embed: 4, Hidden: 5, Layers: 2, Levels: 3}
	checkFused(t, drawnParams(s, seed), randomSequences(rand.New(rand.NewPCG(1, seed)), s), kernels.Dropout{})
}

func TestFusedGradients_MatchAutodiffOnFullWindow(t *testing.T) {
	if testing.Short() {
		t.Skip("arithmetic of one goroutine, which the race detector makes slow: a run that is not short does it")
	}
	t.Parallel()
	s := kernels.Shape{Skills: 20, Embed: 8, Hidden: 8, Layers: 2}
	checkFused(t, drawnParams(s, 1), []kernels.Sequence{fullWindow(s)}, kernels.Dropout{Seed: 1, Rate: 0.3})
}

func BenchmarkGradientsOfAFullWindow(b *testing.B) {
	s := kernels.Shape{Skills: 100, Embed: 64, Hidden: 64, Layers: 1}
	e, err := New(s, GRU, 1)
	if err != nil {
		b.Fatal(err)
	}
	defer e.Close() //nolint:errcheck // the error does not matter here
	if err := e.Load(kernels.InitParams(s, 1)); err != nil {
		b.Fatal(err)
	}
	seqs, sums := []kernels.Sequence{fullWindow(s)}, kernels.NewSums(s)
	sums.Place(seqs)
	for b.Loop() {
		if err := e.Gradients(seqs, kernels.Dropout{}, sums); err != nil {
			b.Fatal(err)
		}
	}
}

// fullWindow returns a random sequence of 200 steps, the default window length, that asks about at most 16 skills.
func fullWindow(s kernels.Shape) (q kernels.Sequence) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		q.In = append(q.In, int32(r.IntN(min(s.Rows(), 32))))
		q.Ask = append(q.Ask, int32(r.IntN(min(s.Asks(), 16))))
		q.Right = append(q.Right, uint8(r.IntN(2)))
	}
	return q
}

// drawnParams returns initial parameters with the zeros overwritten, so that the optional inputs (Shape.Kinds and
// Shape.Levels) affect the result.
func drawnParams(s kernels.Shape, seed uint32) *kernels.Params {
	p := kernels.InitParams(s, seed)
	for k, v := range p.Data {
		if v == 0 {
			p.Data[k] = p.Data[k/2] / 2
		}
	}
	return p
}

// checkFused compares the fused gradients with those of the graph.
func checkFused(t rapid.TB, p *kernels.Params, seqs []kernels.Sequence, drop kernels.Dropout) {
	fused := make([]float32, len(p.Data))
	answers := fusedGradients(t, p, seqs, drop, fused)
	_, exact, err := Gradients(p, LSTM, seqs, func(q kernels.Sequence, l, step, u int) float64 {
		if drop.Rate > 0 && !drop.Keeps(q.ID, l, step, u) {
			return 0
		}
		return 1 / (1 - drop.Rate)
	})
	if err != nil {
		t.Fatal(err)
	}
	compare(t, p.Shape, fused, exact, float64(answers))
}

func randomSequences(r *rand.Rand, s kernels.Shape) []kernels.Sequence {
	var seqs []kernels.Sequence
	for id := range 1 + r.IntN(3) {
		q := kernels.Sequence{ID: uint32(id)}
		for range 1 + r.IntN(4) {
			q.In = append(q.In, int32(r.IntN(s.Rows())))
			q.Ask = append(q.Ask, int32(r.IntN(s.Asks())))
			q.Right = append(q.Right, uint8(r.IntN(3))) // 2 is kernels.Unasked
		}
		seqs = append(seqs, q)
	}
	seqs[0].Right[0] %= 2 // a training step needs at least one answer
	return seqs
}

func fusedGradients(t rapid.TB, p *kernels.Params, seqs []kernels.Sequence, d kernels.Dropout, out []float32) int64 {
	e, err := cpu.New(p.Shape, cpu.Options{Path: cpu.Portable})
	if err != nil {
		t.Fatal(err)
	}
	sums := kernels.NewSums(p.Shape)
	if err := e.Load(p); err != nil {
		t.Fatal(err)
	}
	if err := e.Gradients(seqs, d, sums); err != nil {
		t.Fatal(err)
	}
	if err := e.Derive(p, sums, out); err != nil {
		t.Fatal(err)
	}
	return sums.Counters()[kernels.CountAnswers]
}

// compare compares two gradients tensor by tensor. The argument exact is the gradient of the summed loss, and fused is
// the gradient of the mean loss over n answers.
func compare(t rapid.TB, s kernels.Shape, fused []float32, exact []float64, n float64) {
	view := &kernels.Params{Shape: s, Data: fused}
	sizes := map[string]int{"E": len(view.E()), "Wout": len(view.Wout()), "Bout": len(view.Bout())}
	order := []string{"E"}
	for l := range s.Layers {
		for name, v := range map[string][]float32{"Wx": view.Wx(l), "U": view.U(l), "B": view.B(l)} {
			sizes[name+string(rune('0'+l))] = len(v)
		}
		for _, name := range []string{"Wx", "U", "B"} {
			order = append(order, name+string(rune('0'+l)))
		}
	}
	at := 0
	for _, name := range append(order, "Wout", "Bout") {
		largest, worst := 0.0, 0.0
		for k := at; k < at+sizes[name]; k++ {
			largest = max(largest, math.Abs(exact[k]/n))
			worst = max(worst, math.Abs(float64(fused[k])-exact[k]/n))
		}
		at += sizes[name]
		if worst > 1e-5*largest+0x1p-24 {
			t.Errorf("%s: largest difference %g, largest entry %g", name, worst, largest)
		}
	}
	if at != len(fused) {
		t.Fatalf("tensors cover %d of %d parameters", at, len(fused))
	}
}

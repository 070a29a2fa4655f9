package kerneltest

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"cohort/dkt"
	"cohort/kernels"
	"cohort/kernels/cpu"
	"cohort/kernels/cuda"
	"cohort/kernels/rekt"
)

// trainee is a network with its weights and moments.
type trainee struct {
	dkt.Network
	params           *kernels.Params
	moment1, moment2 []float32
	extraAnswers     int64 // added to the counter between Gradients and Reduce
}

// traineesOf returns a trainee on the CPU and a trainee on a GPU, each with a copy of p.
func traineesOf(t *testing.T, p *kernels.Params) (onCPU, onGPU *trainee) {
	t.Helper()
	s := p.Shape
	newTrainee := func(n dkt.Network, closeEngine func() error) *trainee {
		t.Cleanup(func() { _ = closeEngine() })
		own := &kernels.Params{Shape: s, Data: slices.Clone(p.Data)}
		return &trainee{Network: n, params: own, moment1: make([]float32, len(p.Data)), moment2: make([]float32, len(p.Data))}
	}
	if s.Architecture == rekt.Name {
		engines := rektEngines(t, s, GPU(t, false))
		return newTrainee(engines[0], engines[0].Close), newTrainee(engines[1], engines[1].Close)
	}
	reference, cpuErr := cpu.New(s, cpu.Options{Threads: 1})
	e, gpuErr := cuda.New(s, GPU(t, false), cuda.FP32)
	if err := errors.Join(cpuErr, gpuErr); err != nil {
		t.Fatal(err)
	}
	return newTrainee(dkt.NetworkOf(reference, s), reference.Close), newTrainee(dkt.NetworkOf(e, s), e.Close)
}

// runStep runs a step as the trainer does. It returns the first error and the name of the method that returned it.
func (n *trainee) runStep(seqs []kernels.Sequence, members int) (method string, err error) {
	r := &twins{members: members}
	if err := n.Begin(n.params, n.moment1, n.moment2, seqs); err != nil {
		return "Begin", err
	}
	if err := n.Gradients(seqs, kernels.Dropout{}, r); err != nil {
		return "Gradients", err
	}
	n.Counters()[kernels.CountAnswers] += n.extraAnswers
	if err := n.Reduce(r); err != nil {
		return "Reduce", err
	}
	adam := kernels.AdamStep{Beta1: 0.9, Beta2: 0.999, Rate: 1e-12, Root: 1, Epsilon: 1e-8}
	return "Update", n.Update(n.params, n.moment1, n.moment2, adam, false)
}

func (n *trainee) settledState(t *testing.T) []float32 {
	t.Helper()
	if err := n.Settle(n.params, n.moment1, n.moment2); err != nil {
		t.Fatal(err)
	}
	return slices.Concat(n.params.Data, n.moment1, n.moment2)
}

func scaleEntries(entries []float32, factor float32) {
	for k := range entries {
		entries[k] *= factor
	}
}

// A GPU launches a lone member's mean gradient before it knows whether the sums are valid. Each error must still come from
// the same method as on the CPU, and must leave the state of the previous step.
func TestGPU_FailedStepKeepsWeightsAndMoments(t *testing.T) {
	t.Parallel()
	dktShape := kernels.Shape{Skills: 2, Embed: 3, Hidden: 4, Layers: 1}
	valid := []kernels.Sequence{{In: []int32{0}, Ask: []int32{0}, Right: []uint8{1}, Items: []int32{1, 1}}}
	other := []kernels.Sequence{{In: []int32{1}, Ask: []int32{1}, Right: []uint8{1}, Items: []int32{1, 1}}}
	hugeLogit := func(p *kernels.Params) { p.Bout()[1] = -1e6 }
	hugeDerived := func(p *kernels.Params) { // only the second skill's head passes a gradient down
		scaleEntries(p.E(), 1e-6)
		scaleEntries(p.Wx(0), 2e6) // just enough: a far larger gradient would also overflow the sums
		clear(p.Wout()[:dktShape.Hidden])
	}
	largeHead := func(p *kernels.Params) { // each answer adds about -30,000 to the gradient of w
		for k := range tensorOf(p, "Bo") {
			tensorOf(p, "Bo")[k] = 3e4
		}
		clear(tensorOf(p, "w"))
		tensorOf(p, "b")[0] = -20
	}
	for _, test := range []struct {
		name           string
		shape          kernels.Shape
		change         func(*kernels.Params)
		seqs           []kernels.Sequence
		members        int
		method, tensor string
	}{
		{"dkt logit", dktShape, hugeLogit, other, 1, "Gradients", "logit"},
		{"dkt logit in a group", dktShape, hugeLogit, other, 2, "Gradients", "logit"},
		{"dkt derived", dktShape, hugeDerived, other, 1, "Reduce", "a summed gradient"},
		{"dkt derived in a group", dktShape, hugeDerived, other, 2, "Reduce", "a summed gradient"},
		{"dkt sum in a group", dktShape, func(*kernels.Params) {}, valid, 1 << 26, "Reduce", "a summed gradient"},
		{"rekt sum", rekt.NewShape(2, 1, 32), largeHead, slices.Repeat(valid, 150), 1, "Reduce", "a gradient"},
		{"rekt sum in a group", rekt.NewShape(2, 1, 32), largeHead, valid, 150, "Reduce", "a gradient"},
	} {
		t.Run(test.name, func(t *testing.T) {
			p := kernels.InitParams(test.shape, 1)
			test.change(p)
			onCPU, onGPU := traineesOf(t, p)
			for _, n := range []*trainee{onCPU, onGPU} {
				if method, err := n.runStep(valid, 1); err != nil {
					t.Fatalf("the valid step failed in %s: %v", method, err)
				}
			}
			want := onCPU.settledState(t)
			if method, err := onCPU.runStep(test.seqs, test.members); method != test.method {
				t.Fatalf("on the CPU: got %v from %s, want an error from %s", err, method, test.method)
			}
			method, err := onGPU.runStep(test.seqs, test.members)
			if found, ok := errors.AsType[*kernels.NonFiniteError](err); !ok || method != test.method || found.Tensor != test.tensor {
				t.Errorf("got %v from %s, want an error about %s from %s", err, method, test.tensor, test.method)
			}
			if k, ok := differ(want, onGPU.settledState(t)); !ok {
				t.Errorf("the failed step changed entry %d of the weights and moments", k)
			}
		})
	}
}

// DeriveShare reads its own error mark, together with the share that the member would send to the others.
func TestDeriveShare_ReportsOutOfRangeGradientOnGPU(t *testing.T) {
	t.Parallel()
	s := kernels.Shape{Skills: 2, Embed: 3, Hidden: 4, Layers: 1}
	e, err := cuda.New(s, GPU(t, false), cuda.FP32)
	if err != nil {
		t.Fatal(err)
	}
	p := kernels.InitParams(s, 1)
	g := kernels.NewSums(s)
	g.T()[0] = kernels.SumLimit
	err = errors.Join(e.Load(p), e.DeriveShare(p, g, 0, 1, &kernels.Derived{}), e.Close())
	if _, ok := errors.AsType[*kernels.NonFiniteError](err); !ok {
		t.Errorf("got %v, want a NonFiniteError", err)
	}
}

// The caller may add to the counters after Gradients, when a lone GPU has already averaged the gradient.
func TestGPU_AveragesOverTheReducedCounter(t *testing.T) {
	t.Parallel()
	dktShape := kernels.Shape{Skills: 2, Embed: 3, Hidden: 4, Layers: 1}
	for _, c := range []rektCase{
		randomReKT(rekt.NewShape(2, 2, 32), 1, 3),
		{params: begun(dktShape, 1), seqs: sequences(rand.New(rand.NewPCG(1, 1)), dktShape, 2, 3)},
	} {
		onCPU, onGPU := traineesOf(t, c.params)
		for _, n := range []*trainee{onCPU, onGPU} {
			n.extraAnswers = 5
			if method, err := n.runStep(c.seqs, 1); err != nil {
				t.Fatalf("%s: %v", method, err)
			}
		}
		if k, ok := differ(onCPU.settledState(t), onGPU.settledState(t)); !ok {
			t.Errorf("%+v: entry %d of the weights and moments differs from the CPU's", c.params.Shape, k)
		}
	}
}

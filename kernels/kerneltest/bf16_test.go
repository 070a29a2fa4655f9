package kerneltest

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"cohort/dataplane/support/seedtest"
	"cohort/dataplane/support/tiertest"
	"cohort/kernels"
	"cohort/kernels/cpu"
	"cohort/kernels/cuda"
)

// checkBF16 checks that two devices give the same gradients in bf16, and that these are close to the fp32 gradients but not equal.
func checkBF16(t *testing.T, first, second cuda.Device, p *kernels.Params, seqs []kernels.Sequence, seed uint32) {
	t.Helper()
	of := func(e engine, err error) []int64 {
		if err != nil {
			t.Fatal(err)
		}
		sums := kernels.NewSums(p.Shape)
		if err := errors.Join(e.Load(p), e.Gradients(seqs, kernels.Dropout{Seed: seed, Rate: 0.2}, sums), e.Close()); err != nil {
			t.Fatal(err)
		}
		return sums.Data
	}
	want := of(cpu.New(p.Shape, cpu.Options{}))
	got := of(cuda.New(p.Shape, first, cuda.BF16))
	again := of(cuda.New(p.Shape, second, cuda.BF16))
	if k, ok := differ(got, again); !ok {
		t.Fatalf("sum %d is %d, and then %d; want the same value", k, got[k], again[k])
	}
	off, all := 0.0, 0.0
	for k, x := range want[:len(want)-kernels.CountLen] {
		off += float64(got[k]-x) * float64(got[k]-x)
		all += float64(x) * float64(x)
	}
	off = math.Sqrt(off / all)
	recurs := slices.ContainsFunc(seqs, func(s kernels.Sequence) bool { return len(s.In) > 1 })
	if off > 0.01 || (off == 0 && recurs) {
		t.Errorf("the gradient is off by %g of its norm, want more than 0 and at most 0.01", off)
	}
}

// In bf16, the gradients are close to the fp32 gradients but not equal. They do not depend on the launch configuration
// or the wave size.
func TestGPU_BF16GradientsApproximateFP32(t *testing.T) {
	upAndDown(t, func(t *testing.T, device cuda.Device) {
		t.Helper()
		if !device.Limits().HasBF16 {
			t.Skip("bf16 needs compute capability 8.0")
		}
		steps := max(*wide/20, 5)
		if testing.Short() {
			steps = 2
		}
		first := uint32(seedtest.Seed(t))
		for n := range steps {
			seed := first + uint32(n)
			r := rand.New(rand.NewPCG(uint64(seed), 4))
			s := kernels.Shape{Skills: 10, Embed: 8, Hidden: []int{1 + r.IntN(40), 64, 100, 200, 256}[n%5], Layers: 1 + r.IntN(2)}
			some := func() cuda.Limits { // different limits select different launch configurations
				return deviceLimits([]int{1, 1 + r.IntN(132)}[r.IntN(2)], 8, 1<<(10+r.IntN(18)))
			}
			longest := 6
			if s.Hidden > 100 && *wide < 100 { // interpreted tensor cores are slow; "make soak" has the full sizes
				s.Layers, longest = 1, 3
			}
			seqs, p := sequences(r, s, 1+r.IntN(24), longest), begun(s, seed)
			t.Logf("%d: seed %d, %+v, %d sequences", n, seed, s, len(seqs))
			checkBF16(t, Limited{device, some()}, Limited{device, some()}, p, seqs, seed)
		}
	})
}

// The hidden sizes are the largest that fits a GPU's fused kernels, and sizes that need a launch for each time step.
func TestGPU_RunsBF16WithoutClusters(t *testing.T) {
	skipOnARealGPU(t)
	for _, c := range []struct {
		profile        string
		hidden, layers int
		isRepetition   bool
	}{
		{profile: "L4", hidden: 96, layers: 1},
		{profile: "L4", hidden: 97, layers: 2},
		{profile: "L4", hidden: 200, layers: 1, isRepetition: true},
		{profile: "A100", hidden: 104, layers: 2, isRepetition: true},
		{profile: "A100", hidden: 105, layers: 1, isRepetition: true},
	} {
		t.Run(fmt.Sprintf("%s with %d units", c.profile, c.hidden), func(t *testing.T) {
			if c.isRepetition {
				tiertest.SkipRepetition(t, "the L4 with 96 and 97 units")
			}
			t.Parallel()
			s := kernels.Shape{Skills: 7, Embed: 8, Hidden: c.hidden, Layers: c.layers}
			seqs := sequences(rand.New(rand.NewPCG(uint64(c.hidden), 5)), s, tiertest.Pick(3, 19), 4)
			up := Interpreted{Profile: c.profile}.Start(t)
			down := Interpreted{Profile: c.profile, Down: true}.Start(t)
			checkBF16(t, up, down, begun(s, 1), seqs, 1)
		})
	}
}

func TestGPU_RefusesBF16OnT4(t *testing.T) {
	skipOnARealGPU(t)
	s := kernels.Shape{Skills: 7, Embed: 8, Hidden: 8, Layers: 1}
	_, err := cuda.New(s, Interpreted{Profile: "T4"}.Start(t), cuda.BF16)
	if err == nil || !strings.Contains(err.Error(), "8.0") {
		t.Errorf("got error %v, want an error that names compute capability 8.0", err)
	}
}

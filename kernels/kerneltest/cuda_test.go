package kerneltest

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"cohort/dataplane/support/seedtest"
	"cohort/dataplane/support/tiertest"
	"cohort/kernels"
	"cohort/kernels/cpu"
	"cohort/kernels/cuda"
)

// upAndDown runs a test on two devices in parallel. One schedules its threads in ascending order and the other in
// descending order.
func upAndDown(t *testing.T, test func(t *testing.T, device cuda.Device)) {
	t.Helper()
	for name, down := range map[string]bool{"up": false, "down": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, GPU(t, down))
		})
	}
}

// onEveryGPU runs a test on the GPU in COHORT_GPU if that is set. Otherwise it runs the test in parallel on an
// interpreted GPU of each profile, so that each PTX variant runs with ascending and with descending thread order. For a
// commit, each variant runs in one order. With -short, it uses only the oldest and the newest profile.
func onEveryGPU(t *testing.T, test func(t *testing.T, device cuda.Device)) {
	t.Helper()
	if os.Getenv("COHORT_GPU") != "" {
		test(t, GPU(t, false))
		return
	}
	for name, gpu := range map[string]Interpreted{
		"T4": {Profile: "T4"}, "T4 down": {Profile: "T4", Down: true}, "L4": {Profile: "L4"}, "A100": {Profile: "A100", Down: true},
		"H100": {Profile: "H100"}, "H100 down": {Profile: "H100", Down: true},
	} {
		if testing.Short() && name != "T4 down" && name != "H100" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			if name == "T4" || name == "L4" || name == "H100 down" {
				tiertest.SkipRepetition(t, "a PTX variant with the other thread order")
			}
			t.Parallel()
			test(t, gpu.Start(t))
		})
	}
}

// sameOn checks that a step gives the same results on a GPU as on the CPU.
func sameOn(t rapid.TB, device cuda.Device, l cuda.Limits, s kernels.Shape, seqs []kernels.Sequence, d kernels.Dropout, stays bool) {
	t.Helper()
	p := begun(s, d.Seed)
	want := step(t, p, seqs, d, cpu.Options{})
	e, err := cuda.New(s, Limited{device, l}, cuda.FP32)
	if err != nil {
		t.Fatal(err)
	}
	got := stepOf(t, e, p, seqs, d, stays)
	want.grad.Data = nil // the GPU's gradient stays on the device, so only the Adam moments are compared
	if stays {
		want.sums.Data, got.sums.Data = want.sums.Counters(), got.sums.Counters()
	}
	compare(t, fmt.Sprintf("GPU of %+v", l), want, got)
}

func TestGPU_MatchesCPUExactly(t *testing.T) {
	onEveryGPU(t, func(t *testing.T, device cuda.Device) {
		t.Helper()
		rapid.Check(t, func(t *rapid.T) {
			s := kernels.Shape{
				Skills: rapid.IntRange(1, 30).Draw(t, "skills"), Embed: rapid.IntRange(0, 20).Draw(t, "embed"),
				Hidden: rapid.IntRange(1, rapid.SampledFrom([]int{10, 20, 70}).Draw(t, "widest")).Draw(t, "hidden"),
				Layers: rapid.SampledFrom([]int{1, 1, 1, 1, 2, 3}).Draw(t, "layers"),
				Kinds:  2 * rapid.IntRange(0, 3).Draw(t, "pairs"), Levels: rapid.IntRange(0, 3).Draw(t, "levels"),
			}
			seed := rapid.Uint32().Draw(t, "seed")
			r := rand.New(rand.NewPCG(uint64(seed), 1))
			seqs := sequences(r, s, rapid.IntRange(1, 10).Draw(t, "sequences"), rapid.IntRange(1, 6).Draw(t, "longest"))
			if rapid.Bool().Draw(t, "unasked") {
				unask(r, seqs)
			}
			sameOn(t, device, deviceLimits(
				rapid.IntRange(1, 20).Draw(t, "processors"), rapid.SampledFrom([]int{0, 1, 2, 4, 8}).Draw(t, "cluster"), rapid.IntRange(1, 1<<20).Draw(t, "memory"),
			), s, seqs, kernels.Dropout{Seed: seed, Epoch: 3, Rate: rapid.SampledFrom([]float64{0, 0.1, 0.5}).Draw(t, "dropout")}, rapid.Bool().Draw(t, "stays"))
		})
	})
}

func TestGPU_RejectsInvalidArguments(t *testing.T) {
	s := kernels.Shape{Skills: 9, Embed: 4, Hidden: 8, Layers: 1}
	e, err := cuda.New(s, GPU(t, false), cuda.FP32)
	if err != nil {
		t.Fatal(err)
	}
	g, other := &kernels.Sums{Shape: s}, &kernels.Sums{Shape: s}
	good := kernels.Sequence{In: []int32{1, 2}, Ask: []int32{3, 3}, Right: []uint8{0, 1}}
	g.Place([]kernels.Sequence{good})
	other.Place([]kernels.Sequence{{In: []int32{1}, Ask: []int32{3}}})
	wide, odd := good, good
	wide.In, odd.Right = []int32{1, 18}, []uint8{0, 3}
	if err := errors.Join(e.Load(begun(s, 1)), e.Gradients([]kernels.Sequence{good}, kernels.Dropout{}, g)); err != nil {
		t.Fatal(err)
	}
	for why, err := range map[string]error{
		"lack an entry for an input": e.Gradients([]kernels.Sequence{good}, kernels.Dropout{}, other),
		"interaction 18":             e.Gradients([]kernels.Sequence{good, wide}, kernels.Dropout{}, g),
		"label 3 is invalid":         e.Gradients([]kernels.Sequence{odd}, kernels.Dropout{}, g),
	} {
		if err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("want %q, got %v", why, err)
		}
	}
}

var wide = flag.Int("wide", 8, "random steps of the widths that models have, each way, of TestGPU_MatchesCPUAtLargeHiddenSizes")

func TestGPU_MatchesCPUAtLargeHiddenSizes(t *testing.T) {
	onEveryGPU(t, func(t *testing.T, device cuda.Device) {
		t.Helper()
		steps := *wide
		if testing.Short() {
			steps = min(steps, 2)
		}
		first := uint32(seedtest.Seed(t))
		for n := range steps {
			seed := first + uint32(n)
			r := rand.New(rand.NewPCG(uint64(seed), 3))
			s := kernels.Shape{
				Skills: 20 + r.IntN(200), Embed: 8 * r.IntN(9), Hidden: []int{100, 128, 200, 256, 64 + r.IntN(300)}[r.IntN(5)], Layers: 1,
			}
			t.Logf("%d: %+v", n, s)
			sameOn(t, device, deviceLimits(8+r.IntN(2)*r.IntN(125), 8, 1<<28), s, sequences(r, s, 1+r.IntN(20), 12), kernels.Dropout{Seed: seed, Epoch: 1, Rate: 0.2}, false)
		}
	})
}

// The kernels that use one launch per time step must handle partial tiles. The hidden sizes are not multiples of the
// tile width, and the largest needs more than eight partial sums. The sequences differ in length, so tiles become
// partly empty in later steps.
func TestRecurrence_HandlesPartialTiles(t *testing.T) {
	t.Parallel()
	device := GPU(t, true)
	for _, c := range []struct{ hidden, layers, sequences int }{{1, 1, 17}, {13, 2, 33}, {33, 2, 16}, {261, 1, 18}} {
		s := kernels.Shape{Skills: 6, Embed: 3, Hidden: c.hidden, Layers: c.layers}
		seqs := sequences(rand.New(rand.NewPCG(uint64(c.hidden), 2)), s, c.sequences, 4)
		sameOn(t, device, deviceLimits(8, 0, 1<<28), s, seqs, kernels.Dropout{Seed: 1, Rate: 0.2}, false)
	}
}

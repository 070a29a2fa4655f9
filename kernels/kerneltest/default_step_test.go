package kerneltest

import (
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"cohort/dkt"
	"cohort/kernels"
	"cohort/kernels/cuda"
)

// runDefaultStep runs one training step of the default dkt model (H=200) on 64 sequences of 200 answers.
func runDefaultStep(t testing.TB, device cuda.Device) {
	t.Helper()
	s := kernels.Shape{Skills: 124, Embed: 200, Hidden: 200, Layers: 1}
	r := rand.New(rand.NewPCG(1, 9))
	seqs := make([]kernels.Sequence, 64)
	for k := range seqs {
		q := kernels.Sequence{ID: uint32(k)}
		for range 200 {
			q.In, q.Ask = append(q.In, int32(r.IntN(2*s.Skills))), append(q.Ask, int32(r.IntN(s.Skills)))
			q.Right = append(q.Right, uint8(r.IntN(2)))
		}
		seqs[k] = q
	}
	e, err := cuda.New(s, device, cuda.FP32)
	if err != nil {
		t.Fatal(err)
	}
	n, alone, p := dkt.NetworkOf(e, s), &twins{members: 1}, begun(s, 1)
	m, v := make([]float32, len(p.Data)), make([]float32, len(p.Data))
	err = errors.Join(n.Begin(p, m, v, seqs), n.Gradients(seqs, kernels.Dropout{Rate: 0.1}, alone), n.Reduce(alone))
	_, normErr := n.Norm()
	adam := kernels.AdamStep{Beta1: 0.9, Beta2: 0.999, Rate: 0.01, Root: 1, Epsilon: 1e-8}
	if err := errors.Join(err, normErr, n.Update(p, m, v, adam, false), e.Close()); err != nil {
		t.Fatal(err)
	}
}

// dryRun is a device that records the number of blocks of each launch and computes nothing.
type dryRun struct {
	cuda.Device
	blocks map[string][]int // by kernel
}

func (d dryRun) Launch(kernel string, blocks, _, _ int, _ []byte) error {
	d.blocks[kernel] = append(d.blocks[kernel], blocks)
	return nil
}

// Read fakes a successful step: it returns the number of answers first and an error mark without an error last.
func (dryRun) Read(to []byte, _ cuda.Pointer) error {
	binary.NativeEndian.PutUint64(to, 64*200)
	binary.NativeEndian.PutUint64(to[len(to)-8:], cuda.NoError)
	return nil
}

func TestDefaultStep_FillsCommonGPUsWithFewLaunches(t *testing.T) {
	t.Parallel()
	skipOnARealGPU(t)
	for _, profile := range []string{"T4", "L4", "A100"} {
		device := dryRun{Interpreted{Profile: profile}.Start(t), map[string][]int{}}
		runDefaultStep(t, device)
		launches := 0
		for _, blocks := range device.blocks {
			launches += len(blocks)
		}
		recurrent := slices.Concat(device.blocks["step_forward"], device.blocks["step_backward"])
		if len(recurrent) != 2*200 {
			t.Fatalf("%s: got %d recurrent launches, want one for each time step and direction", profile, len(recurrent))
		}
		fewest, processors := min(slices.Min(recurrent), device.blocks["outer_sums"][0]), device.Limits().Processors
		t.Logf("%s: %d launches; the recurrence has %d blocks and dU %d, for %d SMs", profile, launches, slices.Min(recurrent), device.blocks["outer_sums"][0], processors)
		if launches > 450 || 2*fewest < processors {
			t.Errorf("%s: got %d launches and at least %d blocks, want at most 450 and at least %d", profile, launches, fewest, processors/2)
		}
	}
}

// BenchmarkCriticalPath counts the instructions on the critical path of a default step. Interpreting the step takes a minute.
func BenchmarkCriticalPath(b *testing.B) {
	for _, profile := range []string{"T4", "L4", "A100"} {
		b.Run(profile, func(b *testing.B) {
			device := Interpreted{Profile: profile}.start(b)
			for b.Loop() {
				runDefaultStep(b, keepOpen(device))
			}
			instructions, err := device.criticalPath()
			if err != nil {
				b.Fatal(err)
			}
			b.ReportMetric(float64(instructions)/float64(b.N), "instructions/op")
			b.ReportMetric(0, "ns/op")
		})
	}
}

package rektcuda

import (
	"errors"
	"math/rand/v2"
	"testing"

	"cohort/kernels"
	"cohort/kernels/cuda"
	"cohort/kernels/rekt"
)

// idle is a device that computes nothing, and counts the calls that take time on a real one.
type idle struct {
	cuda.Device
	launches, waits int
}

func (d *idle) Limits() cuda.Limits                        { return cuda.Limits{Processors: 132, Memory: 64 << 30} }
func (d *idle) Alloc(int) (cuda.Pointer, error)            { d.waits++; return 256, nil }
func (d *idle) Free(cuda.Pointer) error                    { return nil }
func (d *idle) Write(cuda.Pointer, []byte) error           { return nil }
func (d *idle) Fill(cuda.Pointer, byte, int) error         { return nil }
func (d *idle) Launch(string, int, int, int, []byte) error { d.launches++; return nil }

// Read sets the last word, which is the error mark, to "no error", and the counters before it to more than 0.
func (d *idle) Read(to []byte, _ cuda.Pointer) error {
	d.waits++
	for k := range to {
		if to[k] = 1; k >= len(to)-8 {
			to[k] = 0xff
		}
	}
	return nil
}

// alone is the Reduction of a round with a single member.
type alone struct{}

func (alone) Seat() (rank, size int) { return 0, 1 }
func (alone) Start([]int64)          {}
func (alone) Wait() error            { return nil }

// defaultStep returns a function that runs a step of the default size on d: 32 windows of 200 answers.
func defaultStep(t testing.TB, d *idle) func() {
	t.Helper()
	s, r := rekt.NewShape(110, 9000, 32), rand.New(rand.NewPCG(1, 1))
	s.Clocks = rekt.TwoClocks
	e, err := New(s, d)
	if err != nil {
		t.Fatal(err)
	}
	seqs := make([]kernels.Sequence, 32)
	for k := range seqs {
		q := kernels.Sequence{Right: make([]uint8, 199), Items: []int32{1}, Asked: make([]int64, 200), Answered: make([]int64, 200)}
		for range 199 {
			q.In, q.Ask, q.Items = append(q.In, r.Int32N(220)), append(q.Ask, r.Int32N(110)), append(q.Items, r.Int32N(9000))
		}
		seqs[k] = q
	}
	p, m, v := kernels.InitParams(s, 1), make([]float32, s.ParamCount()), make([]float32, s.ParamCount())
	return func() {
		err := errors.Join(
			e.Begin(p, m, v, seqs), e.Gradients(seqs, kernels.Dropout{Rate: 0.3}, alone{}), e.Reduce(alone{}), e.Update(p, m, v, kernels.AdamStep{}, false),
		)
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestAStepHasTwelveLaunchesAndWaitsTwice(t *testing.T) {
	d := &idle{}
	step := defaultStep(t, d)
	step() // it allocates
	*d = idle{}
	if step(); d.launches != 12 || d.waits != 2 {
		t.Errorf("%d launches, and %d calls that wait for the device", d.launches, d.waits)
	}
}

// BenchmarkHost measures what the processor does for a GPU's step, while the GPU waits.
func BenchmarkHost(b *testing.B) {
	step := defaultStep(b, &idle{})
	for b.Loop() {
		step()
	}
}

package rektcuda

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash"
	"math/rand/v2"
	"testing"
	"time"

	"cohort/kernels"
	"cohort/kernels/cuda"
	"cohort/kernels/rekt"
)

// idle is a fake device that computes nothing. It counts the launches, and the calls that would block on a real GPU.
type idle struct {
	cuda.Device
	launches, waits int
	written         hash.Hash // hash of all writes; may be nil
	lastLaunch      time.Time
	overlapped      time.Duration // time between the last launch and the read that waits for it
}

func (d *idle) Limits() cuda.Limits                { return cuda.Limits{Processors: 132, Memory: 64 << 30} }
func (d *idle) Alloc(int) (cuda.Pointer, error)    { d.waits++; return 256, nil }
func (d *idle) Free(cuda.Pointer) error            { return nil }
func (d *idle) Fill(cuda.Pointer, byte, int) error { return nil }

func (d *idle) Write(_ cuda.Pointer, from []byte) error {
	if d.written != nil {
		_, _ = d.written.Write(from)
	}
	return nil
}

func (d *idle) Launch(string, int, int, int, []byte) error {
	d.launches, d.lastLaunch = d.launches+1, time.Now()
	return nil
}

// Read returns the counters of a step of defaultSteps, and an error mark without an error.
func (d *idle) Read(to []byte, _ cuda.Pointer) error {
	d.waits++
	d.overlapped += time.Since(d.lastLaunch)
	binary.NativeEndian.PutUint64(to[8*kernels.CountAnswers:], 32*199)
	binary.NativeEndian.PutUint64(to[len(to)-8:], cuda.NoError)
	return nil
}

// alone is the Reduction of a round with a single member.
type alone struct{}

func (alone) Seat() (rank, size int) { return 0, 1 }
func (alone) Start([]int64)          {}
func (alone) Wait() error            { return nil }

// defaultSteps returns an engine on d and a function that runs one step of the default size, 32 windows of 200 answers.
// It alternates between two batches. If isPrepared is true, each step calls Prepare with the next batch.
func defaultSteps(t testing.TB, d *idle, isPrepared bool) (*Engine, func()) {
	t.Helper()
	s, r := rekt.NewShape(110, 9000, 32), rand.New(rand.NewPCG(1, 1))
	s.Clocks = rekt.TwoClocks
	e, err := New(s, d)
	if err != nil {
		t.Fatal(err)
	}
	seqs := make([]kernels.Sequence, 2*32)
	for k := range seqs {
		q := kernels.Sequence{Right: make([]uint8, 199), Items: []int32{1}, Asked: make([]int64, 200), Answered: make([]int64, 200)}
		for range 199 {
			q.In, q.Ask, q.Items = append(q.In, r.Int32N(220)), append(q.Ask, r.Int32N(110)), append(q.Items, r.Int32N(9000))
		}
		seqs[k] = q
	}
	current, next := seqs[:32], seqs[32:]
	p, m, v := kernels.InitParams(s, 1), make([]float32, s.ParamCount()), make([]float32, s.ParamCount())
	return e, func() {
		err := e.Begin(p, m, v, current)
		if isPrepared {
			e.Prepare(next, next)
		}
		err = errors.Join(err, e.Gradients(current, kernels.Dropout{Rate: 0.3}, alone{}), e.Reduce(alone{}), e.Update(p, m, v, kernels.AdamStep{}, false))
		if err != nil {
			t.Fatal(err)
		}
		current, next = next, current
	}
}

func TestStep_LaunchesTwelveKernelsAndSynchronizesOnce(t *testing.T) {
	d := &idle{}
	_, step := defaultSteps(t, d, true)
	step() // the first step on each batch allocates
	step()
	*d = idle{}
	if step(); d.launches != 12 || d.waits != 1 {
		t.Errorf("%d launches, and %d calls that wait for the device", d.launches, d.waits)
	}
}

func TestPrepare_DoesNotChangeDataSentToDevice(t *testing.T) {
	written := map[bool]string{}
	for _, isPrepared := range []bool{false, true} {
		d := &idle{written: sha256.New()}
		e, step := defaultSteps(t, d, isPrepared)
		for range 3 {
			step()
		}
		if got := e.next.own != nil; got != isPrepared {
			t.Errorf("the next step is ready: got %v, want %v", got, isPrepared)
		}
		written[isPrepared] = string(d.written.Sum(nil))
	}
	if written[true] != written[false] {
		t.Error("prepared steps write other data")
	}
}

// BenchmarkHost measures the CPU's work for a step, and how much of that time the GPU would have nothing to do.
func BenchmarkHost(b *testing.B) {
	for name, isPrepared := range map[string]bool{"unprepared": false, "prepared": true} {
		b.Run(name, func(b *testing.B) {
			d := &idle{}
			_, step := defaultSteps(b, d, isPrepared)
			for b.Loop() {
				step()
			}
			b.ReportMetric(float64(b.Elapsed()-d.overlapped)/float64(b.N), "gpu-idle-ns/op")
		})
	}
}

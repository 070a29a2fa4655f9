package cuda

import (
	"encoding/binary"
	"testing"

	"cohort/kernels"
)

// idle is a device that does nothing and takes no time.
type idle struct {
	Device
	end Pointer
}

func (i *idle) Limits() Limits { return h100Limits() }

func (i *idle) Alloc(n int) (Pointer, error) {
	i.end += Pointer(n+255) &^ 255
	return i.end, nil
}

func (i *idle) Free(Pointer) error                         { return nil }
func (i *idle) Write(Pointer, []byte) error                { return nil }
func (i *idle) Fill(Pointer, byte, int) error              { return nil }
func (i *idle) Launch(string, int, int, int, []byte) error { return nil }

// Read sets the error mark after the counters to "no error", and everything else to zero.
func (i *idle) Read(to []byte, _ Pointer) error {
	clear(to)
	if len(to) == 8*(kernels.CountLen+1) {
		binary.NativeEndian.PutUint64(to[8*kernels.CountLen:], NoError)
	}
	return nil
}

// BenchmarkHost measures the host-side time of a training step, using a fake GPU that takes no time.
func BenchmarkHost(b *testing.B) {
	s := kernels.Shape{Skills: 110, Embed: 64, Hidden: 256, Layers: 1}
	e, err := New(s, &idle{}, FP32)
	if err != nil {
		b.Fatal(err)
	}
	var seqs []kernels.Sequence
	var z [][]float32
	for k := range 256 {
		q := kernels.Sequence{ID: uint32(k), Right: make([]uint8, 200)}
		for t := range 200 {
			ask := int32((31*k + 17*t) % s.Skills)
			q.In, q.Ask = append(q.In, 2*ask), append(q.Ask, ask)
		}
		seqs, z = append(seqs, q), append(z, make([]float32, 200))
	}
	if err := e.Load(kernels.InitParams(s, 1)); err != nil {
		b.Fatal(err)
	}
	g := &kernels.Sums{Shape: s, Stays: true}
	g.Place(seqs)
	for name, f := range map[string]func() error{
		"gradients": func() error { return e.Gradients(seqs, kernels.Dropout{}, g) },
		"logits":    func() error { return e.Logits(seqs, z) },
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if err := f(); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

package rekt

import (
	"unsafe"

	"cohort/kernels/vector"
)

// forward runs the LSTM of stream k. It computes the input terms of all steps in one matrix product. It then computes
// the first step of every chain, the second step of every chain, and so on.
func (t *thread) forward(k int) {
	c := &t.wave.streams[k]
	s := &t.streams[k]
	w := &t.e.w.lstm[k]
	h := t.x.width
	if c.steps() == 0 {
		return
	}
	t.beginSteps(k)
	p := &t.forwards
	*p = vector.ForwardArgs{Stride: 4 * h, GateRow: 4 * s.gates.width, StateRow: 4 * h, HRow: 4 * h}
	for d := range len(c.first) - 1 {
		from, end := c.first[d], c.first[d+1]
		if d > 0 {
			t.multiply(end-from, s.h.from(c.first[d-1]), w.h, s.begin[from:], s.gates.from(from))
			p.Before = s.c.first(c.first[d-1])
		}
		gates := s.gates.first(from)
		p.Z = gates
		p.Gates = gates
		p.C = s.c.first(from)
		p.Tc = s.tc.first(from)
		p.H = s.h.first(from)
		p.N = h
		p.More = end - from - 1
		t.e.tiles.ops.Forward(p)
	}
}

// sparseRate is the lowest dropout rate at which skipping the dropped units is faster than a dense matrix product.
const sparseRate = 0.2

// beginSteps initialises the pre-activations of all steps of stream k to their input terms, B + x·Wx.
func (t *thread) beginSteps(k int) {
	c := &t.wave.streams[k]
	gates := t.streams[k].gates
	h := t.x.width
	lstm := t.e.w.params.lstm[k]
	x := t.x.by(c.of)
	keep := t.keepBits(placeInput + k)
	bias := lstm[2*h*4*h:]
	if h == vector.GroupUnits && t.drop.Rate >= sparseRate {
		t.multiplySparse(c.steps(), x, keep, t.gain, lstm[:h*4*h], bias, gates)
		return
	}
	t.dropOut(c.steps(), t.inputs.by(t.order), x, keep)
	t.starts = resize(t.starts, c.steps())
	t.starts[0] = unsafe.Pointer(&bias[0])
	for n := 1; n < len(t.starts); n *= 2 {
		copy(t.starts[n:], t.starts[:n])
	}
	t.multiply(c.steps(), t.inputs, t.e.w.lstm[k].x, t.starts, gates)
}

// predict writes the logits of the wave's sequences. index maps each sequence to its position in logits.
func (t *thread) predict(logits [][]float32, index []int) {
	d := &t.heads
	t.join()
	for k := range t.wave.seqs {
		copy(logits[index[k]], d.logits[d.first[k]:d.first[k+1]])
	}
	t.watch.end(headsAhead)
}

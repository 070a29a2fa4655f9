package rekt

import (
	"unsafe"

	"cohort/kernels/vector"
)

// forward computes the steps of stream k. What they take from their input is one product; then they
// go on depth by depth.
func (t *thread) forward(k int) {
	c, s, w := &t.wave.streams[k], &t.streams[k], &t.e.w.lstm[k]
	h := t.x.width
	if c.steps() == 0 {
		return
	}
	t.dropOut(c.steps(), s.x.by(t.order), t.x.by(c.of), c.of, placeInput+k)
	t.starts = resize(t.starts, c.steps())
	t.starts[0] = unsafe.Pointer(&t.e.w.params.lstm[k][2*h*4*h]) // the bias
	for n := 1; n < len(t.starts); n *= 2 {
		copy(t.starts[n:], t.starts[:n])
	}
	t.multiply(c.steps(), s.x, w.x, t.starts, s.gates)
	for d := range len(c.first) - 1 {
		from, end := c.depth(d)
		if d > 0 {
			t.multiply(end-from, s.h.from(c.first[d-1]), w.h, s.begin[from:], s.gates.from(from))
		}
		gates := &s.gates.at(from)[0]
		t.forwards = vector.ForwardArgs{
			Z: gates, Stride: 4 * h, N: h, Gates: gates, C: &s.c.at(from)[0], Tc: &s.tc.at(from)[0], H: &s.h.at(from)[0],
			More: end - from - 1, GateRow: 4 * s.gates.width, StateRow: 4 * h, HRow: 4 * s.h.width,
		}
		if d > 0 {
			t.forwards.Before = &s.c.at(c.first[d-1])[0]
		}
		t.e.tiles.ops.Forward(&t.forwards)
	}
}

// predict writes the logits of the wave's sequences.
func (t *thread) predict() {
	for n := range t.wave.asked {
		q := &t.wave.asked[n]
		t.logits[t.wave.index[q.sequence]][q.step] = t.heads.logits[n]
	}
}

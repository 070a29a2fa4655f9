package cpu

import (
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// forward runs layer l over the wave and, in the top layer, computes the head.
func (t *thread) forward(l int) error {
	for _, k := range t.wave.ticks {
		t.products.Ahead = t.state[l].ahead(k)
		t.preActivate(l, k)
		for n := range k.end - k.first {
			t.activate(l, n, k.first+n)
		}
		if l < t.e.d.Layers-1 {
			continue
		}
		if err := t.computeHeads(k); err != nil {
			return err
		}
	}
	return nil
}

// preActivate computes the gate pre-activations of a tick's cells into t.z. In layer 0 it skips cells that start a
// sequence, because their pre-activations equal their rows of the input table (weights.table).
func (t *thread) preActivate(l int, k tick) {
	d := &t.e.d
	w := &t.wave
	s := &t.state[l]
	layer := &t.e.w.layers[l]
	if l > 0 {
		for n := range k.end - k.first {
			t.starts[n] = unsafe.Pointer(&layer.bias[0])
		}
		t.product(product{
			rows: k.end - k.first, k: d.Hidden, a: t.outputs(l - 1)[k.first*d.hq:], aRow: d.hq,
			b: layer.input.forward, rounded: t.roundedOf(layer.input), start: t.starts[:], c: t.z, cRow: d.gq,
		})
	}
	for n, c := range w.cells[k.first:k.starting] {
		t.starts[n] = unsafe.Pointer(t.chainStart(l, n, c))
		copy(t.operand[n*d.hq:][:d.hp], s.h[int(c.before)*d.hq:])
	}
	t.product(product{
		rows: k.starting - k.first, k: d.Hidden, a: t.operand, aRow: d.hq,
		b: layer.recurrent.forward, rounded: t.roundedOf(layer.recurrent), start: t.starts[:], c: t.z, cRow: d.gq,
	})
}

// roundedOf returns the bf16 copy of the weights, or nil if the current call uses fp32. Logits always uses fp32, so
// that evaluation matches serving.
func (t *thread) roundedOf(p packed) *packed {
	if t.logits != nil {
		return nil
	}
	return p.rounded
}

// chainStart returns the input term of a tick's nth cell, to which the recurrent product h·U is added. In layer 0 the
// term is a row of weights.table. In other layers it is B + x·Wx, in t.z.
func (t *thread) chainStart(l, n int, c cell) *float32 {
	if l > 0 {
		return &t.z[n*t.e.d.gq]
	}
	table := &t.e.w.table
	return &table.data[table.Find(t.wave.seqs[c.seq].In[c.step])*table.width]
}

// activate computes the gates and the state of a tick's nth cell from its pre-activations, stores them in the given
// row, and applies dropout.
func (t *thread) activate(l, n, row int) {
	d := &t.e.d
	s := &t.state[l]
	c := t.wave.cells[row]
	h := s.h[row*d.hq:]
	args := &t.forwards
	*args = vector.ForwardArgs{Z: &t.z[n*d.gq], Stride: 4 * d.hp, N: d.hp, Gates: &s.gates(row)[0], C: s.c(row), Tc: s.tc(row), H: &h[0]}
	if c.step > 0 {
		args.Before = s.c(int(c.before))
	} else {
		args.Z = t.chainStart(l, n, c)
	}
	t.e.ops.Forward(args)
	if t.drop.Rate == 0 {
		return
	}
	t.keeps = vector.KeepArgs{
		Dst: &s.keep[row*d.keepBytes()], N: d.keepBytes() * 8 / vector.KeepUnits, Key0: t.drop.Seed, Key1: kernels.PurposeDropout + uint32(l),
		C0: t.drop.Epoch, C1: t.wave.seqs[c.seq].ID, C2: uint32(c.step), Least: t.drop.DropThreshold(),
	}
	t.e.ops.Keep(&t.keeps)
	if l < d.Layers-1 {
		t.applyDropout(l, row, s.hd[row*d.hq:], h, 1)
	} else {
		t.applyDropout(l, row, t.topOutput[n*d.hq:], h, 1)
	}
}

// outputs returns layer l's h after dropout, [rows][hq]. l must not be the top layer.
func (t *thread) outputs(l int) []float32 {
	if t.drop.Rate == 0 {
		return t.state[l].h
	}
	return t.state[l].hd
}

// applyDropout sets dst to (src·factor)·s for the units that dropout keeps in this row of layer l,
// with s = 1/(1−rate), and to +0 for the others. Without dropout dst = src·factor.
func (t *thread) applyDropout(l, row int, dst, src []float32, factor float32) {
	d := &t.e.d
	t.scales = vector.ScaleArgs{Dst: &dst[0], Src: &src[0], N: d.hp, Factor: factor}
	if t.drop.Rate > 0 {
		t.scales.Keep = &t.state[l].keep[row*d.keepBytes()]
		t.scales.Gain = t.drop.Gain()
	}
	t.e.ops.Scale(&t.scales)
}

package cpu

import (
	"slices"
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// backward runs the backward pass of layer l over the wave, from the last tick to the first. It overwrites the stored
// gates with their gradients dG, and adds dG to the gradient of the table (layer 0) or of the bias (other layers). For
// l > 0, it also writes the gradient of the layer's input to t.state[l-1].head.
func (t *thread) backward(l int) error {
	d := &t.e.d
	w := &t.wave
	layer := &t.e.w.layers[l]
	columns := d.backwardColumns(d.Hidden)
	for at, k := range slices.Backward(w.ticks) {
		cells := w.cells[k.first:k.end]
		for n, c := range cells {
			if !t.cellGradient(l, n, k.first+n) {
				name := "table"
				if l > 0 {
					name = "bias"
				}
				return &kernels.NonFiniteError{Tensor: name, Sequence: w.seqs[c.seq].ID, Step: int(c.step)}
			}
		}
		if at > 1 { // prefetch tick at-2, because the next iteration reads its previous cell state c from that tick
			t.products.Ahead = t.state[l].ahead(w.ticks[at-2])
		}
		t.gatedProduct(k.starting-k.first, columns, layer.recurrent, t.after, d.hq)
		for n, c := range cells {
			t.afterRow[c.slot] = n
		}
		if l == 0 {
			continue
		}
		t.gatedProduct(len(cells), columns, layer.input, t.operand, d.hq)
		for n := range cells {
			t.applyDropout(l-1, k.first+n, t.state[l-1].head[(k.first+n)*d.hq:], t.operand[n*d.hq:], 1)
		}
	}
	return nil
}

// cellGradient computes the gate gradients dG of layer l for the nth cell of a tick. row is the cell's row in
// t.state[l]. It stores dG in that row and in t.z, and adds it to the sums. It returns false if an entry is out of
// range.
func (t *thread) cellGradient(l, n, row int) bool {
	d := &t.e.d
	w := &t.wave
	s := &t.state[l]
	c := w.cells[row]
	q := &w.seqs[c.seq]
	head := t.head
	if l == d.Layers-1 {
		asked, _ := t.e.w.headRow(d, q.Ask[c.step])
		t.applyDropout(l, row, head, asked, t.dz[row])
	} else {
		head = s.head[row*d.hq:]
	}
	dg := s.gates(row)
	args := &t.backs
	*args = vector.BackwardArgs{Gates: &dg[0], Stride: 4 * d.hp, N: d.hp, Tc: s.tc(row), Head: &head[0], Carry: &t.carry[int(c.slot)*d.hq]}
	if c.step > 0 {
		args.Before = s.c(int(c.before))
	}
	if !w.last(c) {
		args.After = &t.after[t.afterRow[c.slot]*d.hq]
	}
	t.e.ops.Backward(args)
	t.interleave(n, dg)
	if l > 0 {
		return vector.AddGradients(t.e.ops, t.sums.layers[l].bias, dg)
	}
	return vector.AddGradients(t.e.ops, zeroedRow(&t.sums.table, q.In[c.step]), dg)
}

// addWeightGradients adds the wave's gradient of layer l's U to the sums. For l > 0, it also adds the gradient of Wx.
func (t *thread) addWeightGradients(l int) error {
	sums := &t.sums.layers[l]
	if err := t.addMatrixGradient(l, "U", sums.recurrent, t.state[l].h, 1); err != nil || l == 0 {
		return err
	}
	return t.addMatrixGradient(l, "Wx", sums.input, t.outputs(l-1), 0)
}

// addMatrixGradient adds the gradient of one of layer l's weight matrices to sums. The matrix's input at step t is the
// row of inputs for step t − lag. Each entry is accumulated per sequence, from the last step to the first.
func (t *thread) addMatrixGradient(l int, name string, sums []int64, inputs []float32, lag int) error {
	d := &t.e.d
	w := &t.wave
	s := &t.state[l]
	t.factors.reset()
	for k := 0; k < len(w.seqs) && len(w.seqs[k].In) > lag; k++ { // sequences are sorted longest first
		rows := w.rowsOf(k)
		for step, row := range rows[lag:] {
			t.factors.addLink(unsafe.Pointer(&inputs[int(rows[step])*d.hq]), unsafe.Pointer(&s.gates(int(row))[0]))
		}
		t.factors.lengths = append(t.factors.lengths, len(rows)-lag)
	}
	t.outer.Exact = false
	t.outer.BF16 = t.bf16
	if k := t.addOuterProducts(sums, d.Hidden, d.np); k >= 0 {
		return &kernels.NonFiniteError{Tensor: name, Sequence: w.seqs[k].ID, Step: -1}
	}
	return nil
}

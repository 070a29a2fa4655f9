package cpu

import (
	"errors"
	"fmt"
	"slices"
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// deriveBuffers is the scratch memory of DeriveShare, Derive and Mean.
type deriveBuffers struct {
	runs  []kernels.Run   // the blocks of table rows that this member processes
	first int             // index in Sums.Rows of the first row of those blocks
	table []float32       // [rows][gq]: the table's gradient dT for those rows, as float32
	input []float32       // layer 0's input weights, as packed by packBackward
	sums  []int64         // gradient of layer 0's Wx, [panels][E][columns]; storeInputs leaves it zero
	parts [3][]int64      // dE, dWout and dBout by parameter row, for a model with kinds or levels
	width int             // length of a row of dE: Shape.Embed, rounded up to a multiple of half a panel
	whole kernels.Derived // whole and flat are intermediate results of Derive
	flat  kernels.Gradient
	scale float64 // converts a fixed-point sum to the mean over the step's answers
}

func newDeriveBuffers(d dims) deriveBuffers {
	v := deriveBuffers{width: d.backwardColumns(d.Embed), sums: vector.Allocate[int64](d.Embed * d.np)}
	v.input = vector.Allocate[float32](v.width * d.Width())
	return v
}

// Derive converts a step's reduced sums to the mean gradient, in the order of Params.Data. p must be the step's
// parameters, because the gradients of the embedding and of layer 0's input weights and bias are computed from p and
// the table's gradient (see "Derive" in ../DESIGN.md). Entries of out whose rows do not occur in g are left unchanged.
func (e *Engine) Derive(p *kernels.Params, g *kernels.Sums, out []float32) error {
	v := &e.derive
	if len(out) != e.d.ParamCount() {
		return errShape
	}
	if err := e.DeriveShare(p, g, 0, 1, &v.whole); err != nil {
		return err
	}
	if err := e.Mean(g, &v.whole, &v.flat); err != nil {
		return err
	}
	for at, part := range v.flat.Spans() {
		copy(out[at:], part)
	}
	return nil
}

// DeriveShare computes this member's share of the gradients in kernels.Derived. rank is this member's index, and size
// is the number of members. The other members' shares of the output are set to zero, so all members' outputs add up to
// the complete result. It reads only g.T, so the rest of g may still be changing. p must be the step's parameters.
func (e *Engine) DeriveShare(p *kernels.Params, g *kernels.Sums, rank, size int, to *kernels.Derived) error {
	if err := e.checkSums(p, g); err != nil {
		return err
	}
	v := &e.derive
	v.runs = kernels.ShareBlocks(g.Rows, rank, size, v.runs[:0])
	if e.d.Direct() || len(v.runs) == 0 {
		to.Reset(e.d.Shape, len(g.Rows))
		return nil
	}
	to.Shape = e.d.Shape
	to.Rows = len(g.Rows)
	to.Data = vector.Resize(to.Data, to.Len()) // storeInputs overwrites dWx, which is the largest part
	clear(to.E())
	clear(to.B())
	v.first = v.runs[0].First
	v.table = vector.Resize(v.table, (v.runs[len(v.runs)-1].End-v.first)*e.d.gq)
	e.call = call{sums: g, derived: to, params: p}
	err := e.runPhases(packInput, deriveRows, deriveInputs, storeInputs)
	if err != nil {
		clear(v.sums)
	}
	return err
}

// checkSums returns an error if the shape of p or g differs from the engine's.
func (e *Engine) checkSums(p *kernels.Params, g *kernels.Sums) error {
	if p.Shape != e.d.Shape || len(p.Data) != e.d.ParamCount() || g.Shape != e.d.Shape || len(g.Data) != g.Len() {
		return errShape
	}
	return nil
}

// packInput packs thread k's share of layer 0's input weights.
func packInput(e *Engine, k int, _ *thread) error {
	e.packBackward(e.derive.input, e.call.params.Wx(0), e.d.Embed, k, len(e.threads))
	return nil
}

// deriveRows processes thread k's share of the table rows. It converts their summed gradients dT to floats, and
// computes dE[x][e] as the dot product of dT[x] and Wx[e] (see gatedProduct). It also adds the rows to the thread's
// partial sum of layer 0's dB, which storeInputs collects.
func deriveRows(e *Engine, k int, t *thread) error {
	d := e.d
	v := &e.derive
	c := &e.call
	clear(t.bias)
	first, last := shareOf(v.runs[len(v.runs)-1].End-v.first, k, len(e.threads))
	for ; first < last; first += slots {
		n := min(slots, last-first)
		rows := v.table[first*d.gq:]
		for i := range n {
			row := c.sums.T()[(v.first+first+i)*d.Width():][:d.Width()]
			for g := range kernels.Gates {
				if !e.ops.Mean(rows[i*d.gq+g*d.hp:][:d.Hidden], row[g*d.Hidden:][:d.Hidden], 1/kernels.FixedOne) {
					return &kernels.NonFiniteError{Tensor: "the gradient of the table", Step: -1}
				}
			}
			e.ops.AddSums(t.bias, row)
			t.interleave(i, rows[i*d.gq:])
		}
		t.gatedProduct(n, v.width, packed{backward: v.input}, t.embedded, v.width)
		for i := range n {
			to := c.derived.E()[(v.first+first+i)*d.Embed:][:d.Embed]
			if !e.ops.Fixed(to, t.embedded[i*v.width:][:d.Embed]) {
				return &kernels.NonFiniteError{Tensor: "the gradient of E", Step: -1}
			}
		}
	}
	return nil
}

// deriveInputs computes thread k's share of the panels of layer 0's dWx. Within each block of row ids, it sums the
// products E[x]·dT[x] in float32. It then converts the blocks' sums to fixed point and adds them up.
func deriveInputs(e *Engine, k int, t *thread) error {
	d := e.d
	v := &e.derive
	size := d.Embed * d.columns
	first, last := shareOf(d.panels(), k, len(e.threads))
	if first == last {
		return nil
	}
	t.factors.reset()
	rows := v.runs[len(v.runs)-1].End - v.first
	t.block = vector.Resize(t.block, rows*d.Embed)
	for _, r := range v.runs {
		for at := r.End - 1; at >= r.First; at-- { // list the rows in reverse, because the outer product sums them from last to first
			embedding := t.block[(at-v.first)*d.Embed:][:d.Embed]
			copy(embedding, t.embeddingRow(e.call.params, e.call.sums.Rows[at]))
			t.factors.addLink(unsafe.Pointer(&embedding[0]), unsafe.Pointer(&v.table[(at-v.first)*d.gq+first*d.columns]))
		}
		t.factors.lengths = append(t.factors.lengths, r.End-r.First)
	}
	t.outer.Exact = true
	t.outer.BF16 = nil
	if t.addOuterProducts(v.sums[first*size:], d.Embed, (last-first)*d.columns) >= 0 {
		return &kernels.NonFiniteError{Tensor: "the gradient of Wx", Step: -1}
	}
	return nil
}

// storeInputs moves thread k's share of layer 0's dWx to the result. Thread 0 also adds up the threads' partial sums
// of dB.
func storeInputs(e *Engine, k int, _ *thread) error {
	v := &e.derive
	to := e.call.derived
	e.movePanels(to.Wx(), v.sums, k, func(to, from []int64) { copy(to, from) })
	for n := 0; k == 0 && n < len(e.threads); n++ {
		e.ops.AddSums(to.B(), e.threads[n].bias)
	}
	return nil
}

// Mean sets out to the mean gradient of a step. The argument derived is the output of DeriveShare. Both g and derived
// must already be summed across the members.
func (e *Engine) Mean(g *kernels.Sums, derived *kernels.Derived, out *kernels.Gradient) error {
	if g.Shape != e.d.Shape || len(g.Data) != g.Len() ||
		derived.Shape != e.d.Shape || derived.Rows != len(g.Rows) || len(derived.Data) != derived.Len() {
		return errShape
	}
	if answers := g.Counters()[kernels.CountAnswers]; answers <= 0 {
		return fmt.Errorf("cpu: cannot average the gradient: the step has %d answers", answers)
	}
	out.Reset(g)
	e.derive.scale = kernels.Scale(g.Counters()[kernels.CountAnswers])
	e.call = call{sums: g, derived: derived, gradient: out}
	if e.d.Kinds+e.d.Levels > 0 {
		for k, to := range [][]float32{out.E(), out.Wout(), out.Bout()} {
			e.derive.parts[k] = slices.Grow(e.derive.parts[k][:0], len(to))[:len(to)]
		}
		if err := e.runPhase(gatherParts); err != nil {
			return err
		}
	}
	return e.runPhase(meanTask)
}

// interactionSums returns the summed gradient of each interaction in the step. That is the gradient of its embedding
// or, in a direct model, of its table row.
func (c *call) interactionSums() []int64 {
	if c.sums.Shape.Direct() {
		return c.sums.T()
	}
	return c.derived.E()
}

// gatherParts accumulates the gradient of each parameter row, for thread k's share of the columns. It is needed for
// models with kinds or levels, in which the row of an interaction or question is the sum of two parameter rows.
func gatherParts(e *Engine, k int, _ *thread) error {
	c := &e.call
	v := &e.derive
	g := e.call.sums
	n := len(e.threads)
	if e.d.Kinds > 0 {
		gatherSums(v.parts[0], c.interactionSums(), c.gradient.Rows, g.Rows, e.d.EmbedParts, k, n)
	}
	if e.d.Levels > 0 {
		gatherSums(v.parts[1], g.Wout(), c.gradient.Asked, g.Asked, e.d.HeadParts, k, n)
		gatherSums(v.parts[2], g.Bout(), c.gradient.Asked, g.Asked, e.d.HeadParts, k, n)
	}
	return nil
}

// gatherSums implements gatherParts for one tensor, on the kth of n column ranges. The source (from) has a row for each
// id in whole, and the destination (to) has a row for each parameter row in parts. Each source row is added to the two
// destination rows that the callback returns for its id.
func gatherSums(to, from []int64, parts, whole []int32, of func(int32) (int32, int32), k, n int) {
	width := len(from) / len(whole)
	first, last := shareOf(width, k, n)
	for at := first; at < len(to); at += width {
		clear(to[at : at+last-first])
	}
	for i, id := range whole {
		own, more := of(id)
		for _, part := range [...]int32{own, more} {
			at, _ := slices.BinarySearch(parts, part)
			row := to[at*width:][:width]
			for j := first; j < last; j++ {
				row[j] += from[i*width+j]
			}
		}
	}
}

// meanTask computes thread k's share of each tensor of the mean gradient.
func meanTask(e *Engine, k int, _ *thread) error {
	d := e.d
	v := &e.derive
	g := e.call.sums
	out := e.call.gradient
	rows := e.call.interactionSums()
	wout := g.Wout()
	bout := g.Bout()
	if d.Kinds > 0 {
		rows = v.parts[0]
	}
	if d.Levels > 0 {
		wout = v.parts[1]
		bout = v.parts[2]
	}
	if err := v.meanShare(e, "E", out.E(), rows, k); err != nil {
		return err
	}
	left := out.LSTM()
	next := func(name string, from []int64) error {
		to := left[:len(from)]
		left = left[len(from):]
		return v.meanShare(e, name, to, from, k)
	}
	for l := range d.Layers {
		if err := v.meanLayer(g, e.call.derived, l, next); err != nil {
			return err
		}
	}
	if err := v.meanShare(e, "Wout", out.Wout(), wout, k); err != nil {
		return err
	}
	return v.meanShare(e, "Bout", out.Bout(), bout, k)
}

// meanLayer calls next for the tensors of layer l in the order of Params.Data.
func (v *deriveBuffers) meanLayer(
	g *kernels.Sums, derived *kernels.Derived, l int, next func(string, []int64) error,
) error {
	switch {
	case l > 0:
		return errors.Join(next("Wx", g.Wx(l)), next("U", g.U(l)), next("B", g.B(l)))
	case g.Shape.Direct():
		return next("U", g.U(l))
	}
	return errors.Join(next("Wx", derived.Wx()), next("U", g.U(l)), next("B", derived.B()))
}

// meanShare sets thread k's share of a tensor to the mean of its sums.
func (v *deriveBuffers) meanShare(e *Engine, name string, to []float32, from []int64, k int) error {
	first, last := shareOf(len(to), k, len(e.threads))
	if !e.ops.Mean(to[first:last], from[first:last], v.scale) {
		return &kernels.NonFiniteError{Tensor: "the gradient of " + name, Step: -1}
	}
	return nil
}

// Norm returns the L2 norm of grad.
func (e *Engine) Norm(grad *kernels.Gradient) (float64, error) { return grad.Norm(), nil }

package cpu

import (
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// weights are the parameters of a step in the engine's layouts.
type weights struct {
	params *kernels.Params // from the last Load; owned by the caller
	input  []float32       // layer 0's input weights, as packed by packForward; used by foldTable
	table  rows[float32]   // E[x]·Wx + B for each interaction x seen since Load; rows are gq long
	layers []layerWeights
	wout   []float32     // [Q + V][hp]; aliases params if H needs no padding
	heads  rows[float32] // only for models with levels: hp weights and a bias for each question id seen since Load
}

// layerWeights are the weights of a layer. input is empty for layer 0, which reads the table
// instead.
type layerWeights struct {
	recurrent, input packed
	bias             []float32 // [np]
}

// packed is an [H][4H] weight matrix, stored in one layout for the forward pass and another for the backward pass.
type packed struct {
	forward  []float32 // [panels][H][columns], the columns are gates
	backward []float32 // the transpose, in panels of [H units][4 gates][width]; see packBackward
	// rounded is a copy for training in bf16, or nil. Its panels are at the same offsets, in the format of vector.BF16.
	rounded *packed
}

func newWeights(d dims, bf16 bool) weights {
	w := weights{
		input: vector.Allocate[float32](d.np * d.Embed), table: newRows[float32](d.Rows(), d.gq),
		layers: make([]layerWeights, d.Layers),
	}
	if d.hp != d.Hidden {
		w.wout = make([]float32, d.HeadRows()*d.hp)
	}
	if d.Levels > 0 {
		w.heads = newRows[float32](d.Asks(), d.hp+8)
	}
	for l := range w.layers {
		w.layers[l].bias = make([]float32, d.np)
		w.layers[l].recurrent = newPacked(d, bf16)
		if l > 0 {
			w.layers[l].input = newPacked(d, bf16)
		}
	}
	return w
}

func newPacked(d dims, bf16 bool) packed {
	p := packed{forward: vector.Allocate[float32](d.np * d.Hidden), backward: vector.Allocate[float32](d.backwardColumns(d.Hidden) * d.Width())}
	if bf16 {
		rounded := newPacked(d, false)
		p.rounded = &rounded
	}
	return p
}

// pack fills thread k's share of p from a matrix of H × 4H.
func (p packed) pack(e *Engine, m []float32, k int) {
	d := e.d
	n := len(e.threads)
	from, to := shareOf(d.panels(), k, n)
	d.packForward(p.forward, m, d.Hidden, from, to)
	e.packBackward(p.backward, m, d.Hidden, k, n)
	if p.rounded == nil {
		return
	}
	bf16 := e.threads[k].bf16
	size := d.Hidden * d.columns
	for at := from * size; at < to*size; at += size {
		bf16.PackPanel(p.rounded.forward[at:], p.forward[at:][:size], d.columns)
	}
	for at, w := range d.backwardPanels(d.Hidden, k, n) {
		bf16.PackPanel(p.rounded.backward[at*d.Width():], p.backward[at*d.Width():][:w*d.Width()], w)
	}
}

// Load packs the parameters for the following steps. p must not change until the next Load. The rows of the table,
// which combines the embedding with layer 0's input weights and bias, are computed later, on demand.
func (e *Engine) Load(p *kernels.Params) error {
	if p.Shape != e.d.Shape || len(p.Data) != e.d.ParamCount() {
		return errShape
	}
	e.w.params = p
	e.w.table.Clear()
	e.w.heads.Clear()
	if e.d.hp == e.d.Hidden {
		e.w.wout = p.Wout()
	}
	return e.runPhase(loadTask)
}

// loadTask packs thread k's share of the weights.
func loadTask(e *Engine, k int, _ *thread) error {
	d := e.d
	w := &e.w
	p := e.w.params
	n := len(e.threads)
	from, to := shareOf(d.panels(), k, n)
	if !d.Direct() {
		d.packForward(w.input, p.Wx(0), d.Embed, from, to)
	}
	for l := range w.layers {
		layer := &w.layers[l]
		layer.recurrent.pack(e, p.U(l), k)
		if l > 0 {
			layer.input.pack(e, p.Wx(l), k)
		}
		if k == 0 && len(p.B(l)) > 0 {
			d.padGates(layer.bias, p.B(l))
		}
	}
	if d.hp == d.Hidden {
		return nil
	}
	from, to = shareOf(d.HeadRows(), k, n)
	for q := from; q < to; q++ {
		copy(w.wout[q*d.hp:], p.Wout()[q*d.Hidden:][:d.Hidden])
	}
	return nil
}

// foldTable computes the table rows and head rows that the call's sequences need, unless they have been computed since
// the last Load.
func (e *Engine) foldTable() error {
	table := &e.w.table
	e.firstNew = len(table.IDs)
	for _, s := range e.call.seqs {
		for _, x := range s.In {
			table.row(x)
		}
		for _, ask := range s.Ask {
			e.w.addHead(e.d, ask)
		}
	}
	return e.runPhase(foldTask)
}

// addHead caches the head's weights and bias for a question id, as the sum of the skill's row and the level's row. It
// does nothing for a model without levels.
func (w *weights) addHead(d dims, ask int32) {
	if d.Levels == 0 {
		return
	}
	row, fresh := w.heads.row(ask)
	if !fresh {
		return
	}
	own, more := d.HeadParts(ask)
	a := w.wout[int(own)*d.hp:][:d.hp]
	b := w.wout[int(more)*d.hp:][:d.hp]
	for k, v := range a {
		row[k] = v + b[k]
	}
	row[d.hp] = w.params.Bout()[own] + w.params.Bout()[more]
}

// headRow returns the head's weights, [hp], and bias for a question id.
func (w *weights) headRow(d *dims, ask int32) ([]float32, float32) {
	if d.Levels == 0 {
		return w.wout[int(ask)*d.hp:][:d.hp], w.params.Bout()[ask]
	}
	row := w.heads.rowAt(w.heads.Find(ask))
	return row[:d.hp], row[d.hp]
}

// foldTask computes thread k's share of the new table rows.
func foldTask(e *Engine, k int, t *thread) error {
	from, to := shareOf(len(e.w.table.IDs)-e.firstNew, k, len(e.threads))
	if e.d.Direct() {
		t.copyRows(e.firstNew+from, e.firstNew+to)
		return nil
	}
	t.foldPlaces(e.firstNew+from, e.firstNew+to)
	return nil
}

// embeddingRow returns the embedding of interaction x, or its row of a direct table. For a model
// with kinds it is the sum of two rows, in memory that the next call overwrites.
func (t *thread) embeddingRow(p *kernels.Params, x int32) []float32 {
	n := p.Shape.RowWidth()
	own, more := p.Shape.EmbedParts(x)
	row := p.E()[int(own)*n:][:n]
	if more < 0 {
		return row
	}
	other := p.E()[int(more)*n:][:n]
	for k, v := range row {
		t.rowSum[k] = v + other[k]
	}
	return t.rowSum
}

// copyRows fills the table rows [from, to) of a direct model by copying them from E.
func (t *thread) copyRows(from, to int) {
	d := t.e.d
	w := &t.e.w
	for ; from < to; from++ {
		d.padGates(w.table.rowAt(from), t.embeddingRow(w.params, w.table.IDs[from]))
	}
}

// foldPlaces computes the table rows [from, to) as B + E[x]·Wx. Each sum starts from the bias.
func (t *thread) foldPlaces(from, to int) {
	d := t.e.d
	w := &t.e.w
	for k := range t.starts {
		t.starts[k] = unsafe.Pointer(&w.layers[0].bias[0])
	}
	for ; from < to; from += slots {
		some := w.table.IDs[from:min(from+slots, to)]
		for k, x := range some {
			copy(t.embed[k*d.Embed:], t.embeddingRow(w.params, x))
		}
		t.product(product{
			rows: len(some), k: d.Embed, a: t.embed, aRow: d.Embed, b: w.input, start: t.starts[:],
			c: w.table.data[from*d.gq:], cRow: d.gq,
		})
	}
}

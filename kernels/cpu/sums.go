package cpu

import (
	"cohort/kernels"
	"cohort/kernels/vector"
)

// sums are the fixed-point gradients of one thread in the engine's layouts. table and head have rows only for the ids
// in the thread's sequences.
type sums struct {
	d      dims
	table  rows[int64] // per interaction id, np sums
	head   rows[int64] // per question id, hp sums for the weights and then one for the bias
	layers []layerSums
	counts [kernels.CountLen]int64

	hasPanels bool // the layers' recurrent and input sums may be nonzero, because an error has kept totalTask from moving them
}

// layerSums are the gradients of a layer's weights. input and bias are empty for layer 0.
type layerSums struct {
	recurrent, input []int64 // [panels][H][columns]
	bias             []int64 // [np]
}

func newSums(d dims) *sums {
	s := &sums{
		d: d, table: newRows[int64](d.Rows(), d.np), head: newRows[int64](d.Asks(), d.hp+8),
		layers: make([]layerSums, d.Layers),
	}
	for l := range s.layers {
		s.layers[l].recurrent = vector.Allocate[int64](d.Hidden * d.np)
		if l > 0 {
			s.layers[l].input = vector.Allocate[int64](d.Hidden * d.np)
			s.layers[l].bias = make([]int64, d.np)
		}
	}
	return s
}

// clear sets all sums to zero.
func (s *sums) clear() {
	s.table.Clear()
	s.head.Clear()
	clear(s.counts[:])
	for _, l := range s.layers {
		clear(l.bias)
		if s.hasPanels {
			clear(l.recurrent)
			clear(l.input)
		}
	}
	s.hasPanels = true
}

// zeroedRow returns the row of sums for an id. If the id is new, it adds a row of zeros.
func zeroedRow(r *rows[int64], id int32) []int64 {
	row, fresh := r.row(id)
	if fresh {
		clear(row)
	}
	return row
}

// totalTask adds up the threads' sums, except the table's, into e.call.sums. Thread k handles its share of the entries.
func totalTask(e *Engine, k int, _ *thread) error {
	g := e.call.sums
	totalHead(e, k)
	for i, t := range e.threads {
		add := func(to, from []int64) { vector.AddThreadSums(e.ops, to, from, i == 0) }
		for l, layer := range t.sums.layers {
			e.movePanels(g.U(l), layer.recurrent, k, add)
			if l == 0 {
				continue
			}
			e.movePanels(g.Wx(l), layer.input, k, add)
			if k == 0 {
				e.addRow(g.B(l), layer.bias, i == 0)
			}
		}
	}
	if k > 0 {
		return nil
	}
	clear(g.Counters())
	for _, t := range e.threads {
		t.sums.hasPanels = false
		for c, v := range t.sums.counts {
			g.Counters()[c] += v
		}
	}
	return nil
}

// totalAll runs totalTable and then totalTask, as a single phase.
func totalAll(e *Engine, k int, t *thread) error {
	if err := totalTable(e, k, t); err != nil {
		return err
	}
	return totalTask(e, k, t)
}

// totalTable sets thread k's share of g.T to the sums over all threads.
func totalTable(e *Engine, k int, _ *thread) error {
	d := e.d
	g := e.call.sums
	first, last := shareOf(len(g.Rows), k, len(e.threads))
	for at := first; at < last; at++ {
		to := g.T()[at*d.Width():][:d.Width()]
		fresh := true
		for _, t := range e.threads {
			if from := t.sums.table.Find(g.Rows[at]); from >= 0 {
				e.addRow(to, t.sums.table.rowAt(from), fresh)
				fresh = false
			}
		}
		if fresh {
			clear(to)
		}
	}
	return nil
}

// totalHead sets thread k's share of g's Wout and Bout to the sums over all threads.
func totalHead(e *Engine, k int) {
	d := e.d
	g := e.call.sums
	first, last := shareOf(len(g.Asked), k, len(e.threads))
	for at := first; at < last; at++ {
		to := g.Wout()[at*d.Hidden:][:d.Hidden]
		bias := g.Bout()[at : at+1]
		fresh := true
		for _, t := range e.threads {
			if from := t.sums.head.Find(g.Asked[at]); from >= 0 {
				row := t.sums.head.rowAt(from)
				vector.AddThreadSums(e.ops, to, row, fresh)
				vector.AddThreadSums(e.ops, bias, row[d.hp:], fresh)
				fresh = false
			}
		}
		if fresh {
			clear(to)
			clear(bias)
		}
	}
}

// addRow adds a padded row of np entries to a row of 4H entries. If fresh is true, it overwrites the row instead.
func (e *Engine) addRow(to, from []int64, fresh bool) {
	d := e.d
	for g := range kernels.Gates {
		vector.AddThreadSums(e.ops, to[g*d.Hidden:][:d.Hidden], from[g*d.hp:], fresh)
	}
}

// movePanels passes each run of packed sums, [panels][rows][columns], to move, with its place in a matrix of shape [rows][4H]. It
// clears the packed sums while they are cached, which saves a pass over memory. It handles only thread k's share of the rows.
func (e *Engine) movePanels(to, from []int64, k int, move func(to, from []int64)) {
	d := &e.d
	width := d.Width()
	rows := len(to) / width
	first, last := shareOf(rows, k, len(e.threads))
	for panel := range d.panels() {
		packed := from[(panel*rows+first)*d.columns : (panel*rows+last)*d.columns]
		for r := range d.gateRuns(panel, panel+1) {
			for row := first; row < last; row++ {
				move(to[row*width+r.at:][:r.n], packed[(row-first)*d.columns+r.column:])
			}
		}
		clear(packed)
	}
}

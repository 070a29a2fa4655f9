package graph

import (
	"fmt"
	"slices"

	"cohort/kernels"
)

// narrowModel is a copy of the model that is reduced to the interactions and skills of one sequence, so that its graph
// is small. It has no embedding layer (see Shape.Direct).
type narrowModel struct {
	p     *kernels.Params
	rows  []int32 // rows[k] is the full model's interaction id for row k of p.E()
	asked []int32 // asked[k] is the full model's skill id for row k of p.Wout()
}

// A narrow model's number of skills is rounded up to a multiple of sizeStep, so that many sequences can share its
// graphs.
const sizeStep = 16

// narrowTo returns the narrow model for s, and a copy of s renumbered to that model's ids.
func (e *Engine) narrowTo(s kernels.Sequence) (n *narrowModel, own kernels.Sequence) {
	from := e.forward.p
	n = &narrowModel{rows: distinctIDs(s.In), asked: distinctIDs(s.Ask)}
	shape := from.Shape
	skills := max((len(n.rows)+1)/2, len(n.asked))
	shape.Embed = 0
	shape.Skills = (skills + sizeStep - 1) / sizeStep * sizeStep
	n.p = kernels.NewParams(shape)
	for k, x := range n.rows {
		e.forward.tableRow(x, n.p.E()[k*shape.Width():][:shape.Width()])
	}
	for l := range shape.Layers {
		copy(n.p.U(l), from.U(l))
		if l > 0 {
			copy(n.p.Wx(l), from.Wx(l))
			copy(n.p.B(l), from.B(l))
		}
	}
	for k, q := range n.asked {
		copy(n.p.Wout()[k*shape.Hidden:][:shape.Hidden], from.Wout()[int(q)*shape.Hidden:])
		n.p.Bout()[k] = from.Bout()[q]
	}
	own = s
	own.In = renumberIDs(s.In, n.rows)
	own.Ask = renumberIDs(s.Ask, n.asked)
	return n, own
}

func distinctIDs(ids []int32) []int32 { return slices.Compact(slices.Sorted(slices.Values(ids))) }

// renumberIDs returns the position of each id in the sorted list given as the second argument.
func renumberIDs(ids, of []int32) []int32 {
	out := make([]int32, len(ids))
	for k, id := range ids {
		out[k] = int32(sortedIndexOf(of, id))
	}
	return out
}

// scatter adds grad, a gradient in the order of the narrow model's parameters, to the sums of the
// whole model.
func (n *narrowModel) scatter(g *kernels.Sums, grad []float64, d *fixedPoint) {
	shape := n.p.Shape
	width := n.p.Shape.Width()
	hidden := n.p.Shape.Hidden
	at := 0
	next := func(size int) []float64 {
		at += size
		return grad[at-size : at]
	}
	table := next(shape.EmbedRows() * width)
	for k, x := range n.rows {
		n.addRow(d, "table", g.T(), sortedIndexOf(g.Rows, x), width, table[k*width:][:width])
	}
	for l := range shape.Layers {
		if l > 0 {
			d.add("Wx", g.Wx(l), next(hidden*width))
		}
		d.add("U", g.U(l), next(hidden*width))
		if l > 0 {
			d.add("B", g.B(l), next(width))
		}
	}
	wout := next(shape.HeadRows() * hidden)
	bout := next(shape.HeadRows())
	for k, q := range n.asked {
		n.addRow(d, "Wout", g.Wout(), sortedIndexOf(g.Asked, q), hidden, wout[k*hidden:][:hidden])
		n.addRow(d, "Bout", g.Bout(), sortedIndexOf(g.Asked, q), 1, bout[k:k+1])
	}
}

// addRow adds one row of a gradient to row k of a tensor's sums.
func (n *narrowModel) addRow(d *fixedPoint, tensor string, to []int64, k, width int, from []float64) {
	if k < 0 {
		d.err = fmt.Errorf("%w: %s", errMissingEntry, tensor)
		return
	}
	d.add(tensor, to[k*width:][:width], from)
}

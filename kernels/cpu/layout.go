package cpu

import (
	"iter"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// dims holds a shape and the padded sizes of the engine's layouts. Units are padded to a multiple of 8, so gate g of
// unit u is column g·hp + u of np. The padding holds zeros and is not part of any sum over units. Rows are an odd
// number of cache lines apart, which spreads them across the cache sets.
type dims struct {
	kernels.Shape
	// hp is the number of hidden units, rounded up to a multiple of 8, and np = 4·hp is the padded number of gates. hq
	// is the stride, in floats, of rows that hold hp units, and gq is the stride of rows that hold np gates.
	hp, hq, np, gq int
	rq             int // distance between rows of a layer's state, see layerState.cells
	columns        int // width of a tile and of a panel of packed weights
}

// blockUnits is the number of units per partial sum in gatedProduct. Changing it would change the results (see
// "Backward" in ../DESIGN.md).
const blockUnits = 32

// roundUp returns the smallest multiple of m that is at least n.
func roundUp(n, m int) int { return (n + m - 1) / m * m }

// padShape returns the padded sizes of s for the tiles of o.
func padShape(s kernels.Shape, o vector.Ops) dims {
	d := dims{Shape: s, hp: roundUp(s.Hidden, 8)}
	d.np = kernels.Gates * d.hp
	d.hq = oddLines(d.hp)
	d.gq = oddLines(d.np)
	d.rq = oddLines(d.np + 2*roundUp(d.hp, 16))
	_, d.columns = o.Tile()
	return d
}

// oddLines rounds n floats up to an odd number of cache lines of 16 floats.
func oddLines(n int) int { return roundUp(n, 16) | 16 }

// panels returns the number of panels needed for np columns.
func (d dims) panels() int { return d.np / d.columns }

// keepBytes returns the length in bytes of a row of dropout bits, one for each unit.
func (d dims) keepBytes() int { return roundUp(d.Hidden, vector.KeepUnits) / 8 }

// backwardColumns returns the padded number of columns that packBackward produces for a matrix with the given number of
// rows.
func (d dims) backwardColumns(rows int) int { return roundUp(rows, d.columns/2) }

// backwardPanels yields the first column and the width of each panel that thread k of n handles in packBackward.
func (d dims) backwardPanels(rows, k, n int) iter.Seq2[int, int] {
	return func(yield func(at, width int) bool) {
		from, until := shareOf(roundUp(rows, d.columns)/d.columns, k, n)
		for at := from * d.columns; at < until*d.columns; at += d.columns {
			if !yield(at, min(d.columns, d.backwardColumns(rows)-at)) {
				return
			}
		}
	}
}

// gateRun is a range of columns that is contiguous both in a panel and in an unpadded row of 4H.
type gateRun struct {
	panel, column int // start of the range in the packed layout
	at, n         int // start of the range in an unpadded row of 4H, and its length
}

// gateRuns yields the runs of the panels in [from, until), skipping the padding.
func (d dims) gateRuns(from, until int) iter.Seq[gateRun] {
	return func(yield func(gateRun) bool) {
		for n := from * d.columns; n < until*d.columns; {
			g := n / d.hp
			u := n % d.hp
			width := min(d.columns-n%d.columns, d.hp-u)
			if units := min(width, d.Hidden-u); units > 0 && !yield(gateRun{n / d.columns, n % d.columns, g*d.Hidden + u, units}) {
				return
			}
			n += width
		}
	}
}

// packForward copies m, a matrix of shape [rows][4H], into the panels in [from, until). The packed layout is
// [np/columns][rows][columns].
func (d dims) packForward(to, m []float32, rows, from, until int) {
	for r := range d.gateRuns(from, until) {
		panel := to[r.panel*rows*d.columns+r.column:]
		for k := range rows {
			copy(panel[k*d.columns:][:r.n], m[k*d.Width()+r.at:])
		}
	}
}

// packBackward packs the transpose of m, a matrix of shape [rows][4H], into panels. It fills only the panels that
// thread k of n handles. Each panel is [H units][4 gates][width], and the last panel may be half as wide.
func (e *Engine) packBackward(to, m []float32, rows, k, n int) {
	d := e.d
	for at, w := range d.backwardPanels(rows, k, n) {
		for g := range kernels.Gates {
			e.ops.Transpose(to[at*d.Width()+g*w:], kernels.Gates*w, m[at*d.Width()+g*d.Hidden:], d.Width(), min(w, rows-at), d.Hidden)
		}
	}
}

// padGates copies an unpadded row of 4H gates to a padded row of np gates.
func (d dims) padGates(to, from []float32) {
	for g := range kernels.Gates {
		copy(to[g*d.hp:], from[g*d.Hidden:][:d.Hidden])
	}
}

// shareOf divides n items evenly among the threads, and returns thread k's half-open range.
func shareOf(n, k, threads int) (from, to int) { return n * k / threads, n * (k + 1) / threads }

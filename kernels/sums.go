package kernels

import "slices"

// Sums holds the fixed-point gradients of a step's summed loss. Members add their Sums entry by entry, so all members
// must have called Place with the same sequences.
//
// Sums has no gradients for E or for layer 0's Wx and B. Instead, T is the gradient of layer 0's input table, from
// which those gradients are derived (see Derived). Only ids that occur in the step have a row. Data holds T, then each
// layer's U (followed by Wx and B for layers ≥ 1), then Wout, Bout and the counters.
type Sums struct {
	Shape Shape
	Rows  []int32 // interactions that have a row in T, ascending
	Asked []int32 // question ids that have a row in Wout and Bout, ascending
	Data  []int64

	// OnTable, if not nil, is called by Gradients on the caller's goroutine as soon as T is final. The other gradients
	// may still be in progress. It must not block.
	OnTable func()

	// Stays allows a GPU engine to keep the gradients on its device and copy only the counters to Data. Set it only if
	// nothing but the engine reads the gradients.
	Stays bool

	seen []bool // scratch space in which Place marks ids; all false between calls
}

// Indices into Counters.
const (
	CountAnswers = iota // number of predicted answers
	CountLoss           // summed loss in fixed point
	CountTurn           // number of members that want the round to end after this step
	CountLen            // number of counters
)

// NewSums returns zero sums with a row for every id of the shape.
func NewSums(s Shape) *Sums {
	g := &Sums{Shape: s, Rows: make([]int32, s.Rows()), Asked: make([]int32, s.Asks())}
	for _, ids := range [][]int32{g.Rows, g.Asked} {
		for k := range ids {
			ids[k] = int32(k)
		}
	}
	g.Data = make([]int64, g.Len())
	return g
}

// Place lays out the sums for a step, with one row for each id that occurs in seqs. seqs must hold the step's sequences
// of all members. The entries are undefined until Gradients sets them.
func (g *Sums) Place(seqs []Sequence) {
	if g.seen == nil {
		g.seen = make([]bool, max(g.Shape.Rows(), g.Shape.Asks()))
	}
	g.Rows = collectIDs(g.Rows[:0], g.seen[:g.Shape.Rows()], seqs, func(s *Sequence) []int32 { return s.In })
	g.Asked = collectIDs(g.Asked[:0], g.seen[:g.Shape.Asks()], seqs, func(s *Sequence) []int32 { return s.Ask })
	g.Data = slices.Grow(g.Data[:0], g.Len())[:g.Len()]
}

// collectIDs appends the distinct ids in seqs to its first argument, in ascending order. The scratch slice seen must be
// all false, and is left that way.
func collectIDs(to []int32, seen []bool, seqs []Sequence, ids func(*Sequence) []int32) []int32 {
	for k := range seqs {
		for _, id := range ids(&seqs[k]) {
			seen[id] = true
		}
	}
	for id, here := range seen {
		if here {
			to = append(to, int32(id))
		}
	}
	clear(seen)
	return to
}

// Len returns the length that Data must have.
func (g *Sums) Len() int { return g.headOffset() + len(g.Asked)*(g.Shape.Hidden+1) + CountLen }

// layerOffset returns the offset of layer l in Data; for l = Layers, the end of the last layer.
func (g *Sums) layerOffset(l int) int {
	s := g.Shape
	at := len(g.Rows) * g.Shape.Width()
	for k := range l {
		at += s.Hidden * s.Width()
		if k > 0 {
			at += (s.Hidden + 1) * s.Width()
		}
	}
	return at
}

func (g *Sums) headOffset() int { return g.layerOffset(g.Shape.Layers) }

// T returns the gradient of layer 0's input table, whose row for interaction x is E[x]·Wx + B. Its shape is
// [len(Rows)][4H].
func (g *Sums) T() []int64 { return g.Data[:len(g.Rows)*g.Shape.Width()] }

// U returns the gradient of layer l's recurrent weights, [H][4H].
func (g *Sums) U(l int) []int64 {
	at := g.layerOffset(l)
	return g.Data[at : at+g.Shape.Hidden*g.Shape.Width()]
}

// Wx returns the gradient of layer l's input weights, [H][4H], for l ≥ 1.
func (g *Sums) Wx(l int) []int64 {
	n := g.Shape.Hidden * g.Shape.Width()
	at := g.layerOffset(l) + n
	return g.Data[at : at+n]
}

// B returns the gradient of layer l's bias, [4H], for l ≥ 1.
func (g *Sums) B(l int) []int64 {
	at := g.layerOffset(l+1) - g.Shape.Width()
	return g.Data[at : at+g.Shape.Width()]
}

// Wout returns the gradient of the head's weights, [len(Asked)][H].
func (g *Sums) Wout() []int64 {
	at := g.headOffset()
	return g.Data[at : at+len(g.Asked)*g.Shape.Hidden]
}

// Bout returns the gradient of the head's bias, [len(Asked)].
func (g *Sums) Bout() []int64 {
	at := g.headOffset() + len(g.Asked)*g.Shape.Hidden
	return g.Data[at : at+len(g.Asked)]
}

// Counters returns the step's counters, [CountLen].
func (g *Sums) Counters() []int64 { return g.Data[len(g.Data)-CountLen:] }

// Derived holds the fixed-point gradients of E and of layer 0's Wx and B, which are computed from Sums.T (see "Derive"
// in DESIGN.md). Each member may compute a subset of the rows, and the members' results add up to the whole. It is
// empty for a direct model.
type Derived struct {
	Shape Shape
	Rows  int // number of interactions of the step, len(Sums.Rows)
	Data  []int64
}

// Reset sizes d for the given number of rows and sets all entries to zero.
func (d *Derived) Reset(s Shape, rows int) {
	d.Shape = s
	d.Rows = rows
	d.Data = slices.Grow(d.Data[:0], d.Len())[:d.Len()]
	clear(d.Data)
}

// Len returns the length that Data must have.
func (d *Derived) Len() int {
	if d.Shape.Direct() {
		return 0
	}
	return d.Rows*d.Shape.Embed + (d.Shape.Embed+1)*d.Shape.Width()
}

// E returns the gradient of the interactions' embeddings, [Rows][E].
func (d *Derived) E() []int64 { return d.Data[:d.Rows*d.Shape.Embed] }

// Wx returns the gradient of layer 0's input weights, [E][4H].
func (d *Derived) Wx() []int64 { return d.Data[d.Rows*d.Shape.Embed : len(d.Data)-d.Shape.Width()] }

// B returns the gradient of layer 0's bias, [4H].
func (d *Derived) B() []int64 { return d.Data[len(d.Data)-d.Shape.Width():] }

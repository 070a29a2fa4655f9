package rekt

import (
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// The places in the network where dropout is applied. The mask of a unit uses the random word with index place·H +
// unit.
const (
	placeInput    = 0 // places 0 to 2: the input x of each stream's LSTM
	placeQuestion = 3
	placeState    = 4 // places 4 to 6: each stream's h, as input to the head
	placeOutput   = 7
	places        = 8
)

// wholeBlocks returns the number of rows to allocate so that KeepRows, which works in whole blocks, can draw n rows.
func wholeBlocks(n int) int { return n + vector.KeepBlock - 1 }

// chooseSources selects the answers for which drawDropout and drawHidden draw random bits.
func (t *thread) chooseSources(answers []int32) {
	t.sources = resize(t.sources, wholeBlocks(len(answers)))[:len(answers)]
	gather(t.sources, t.wave.source, answers)
}

// drawDropout draws the dropout mask for a place in the network, with one row per answer passed to chooseSources.
func (t *thread) drawDropout(place int) {
	groups := t.x.width / vector.GroupUnits
	keep := resize(t.keep[place], groups*wholeBlocks(len(t.sources)))
	t.keep[place] = keep
	if t.drop.Rate == 0 {
		for k := range keep {
			keep[k] = ^uint32(0)
		}
		return
	}
	for group := range groups {
		t.draw(keep[group:], groups, kernels.PurposeDropout, (place*groups+group)*vector.GroupCounters, vector.GroupCounters, t.drop.DropThreshold())
	}
}

// drawHidden returns one word per answer passed to chooseSources. Bit 0 is clear if training must hide that answer's
// item.
func (t *thread) drawHidden() []uint32 {
	t.kept = resize(t.kept, wholeBlocks(len(t.sources)))
	t.draw(t.kept, 1, kernels.PurposeUnknown, 0, 1, hiddenBelow)
	return t.kept
}

// draw writes the random bits for t.sources[k] to to[k·stride]. See vector.KeepRowsArgs for the other arguments.
func (t *thread) draw(to []uint32, stride int, purpose uint32, first, counters int, threshold uint32) {
	if len(t.sources) == 0 {
		return
	}
	p := &t.keeps
	p.Rows = len(t.sources)
	p.Sources = &t.sources[0]
	p.Dst = &to[0]
	p.Stride = 4 * stride
	p.Key0 = t.drop.Seed
	p.Key1 = purpose
	p.C0 = t.drop.Epoch
	p.First = uint32(first)
	p.Counters = counters
	p.Least = threshold
	t.e.tiles.ops.KeepRows(p)
}

// keepBits returns the dropout bits of a place, in the order in which they were drawn.
func (t *thread) keepBits(place int) vector.RowSet { return t.keepBitsBy(place, t.order) }

// keepBitsBy returns the rows of a place's dropout mask with the given indices.
func (t *thread) keepBitsBy(place int, index []int32) vector.RowSet {
	return vector.RowSet{Base: unsafe.Pointer(&t.keep[place][0]), Stride: t.x.width / 8, Index: &index[0]}
}

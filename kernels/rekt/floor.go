package rekt

import (
	"cohort/kernels"
	"cohort/kernels/vector"
)

// maxForgotten caps the argument forgotten of fade. Below this cap, a GPU can compute 1/(1 + forgotten) exactly without
// a division.
const maxForgotten = 0x1p60

// fade returns the logit after a pause, for a model with Shape.Floor. z is the logit without forgetting, and floor is
// the logit of the same question for a new student. The amount forgotten (Y ≥ 0) grows with the pause and moves the
// logit from z down towards floor. Each operation is monotonic after rounding, so a larger Y never gives a larger
// logit. If z is at or below floor, the logit is z.
//
// retained is the derivative of the logit with respect to z, and lost is the negated derivative with respect to Y.
func fade(z, floor, forgotten float32) (logit, retained, lost float32) {
	if forgotten <= 0 || z <= floor { // false for NaN, so that a NaN propagates to the logit
		return z, 1, 0
	}
	above := z - floor
	retained = 1 / (1 + min(forgotten, maxForgotten))
	logit = kernels.FMA(above, retained, floor)
	if logit > z {
		logit = z
	}
	return logit, retained, float32(above*retained) * retained
}

// floors holds the per-head state that a model with a floor needs for one wave.
type floors struct {
	question rows   // [H]: the question embedding without dropout; scaleByLost reuses it for its result
	fresh    rows   // [H]: the head's hidden units for a student with no history
	active   []byte // [heads][H/8]: a bit for each positive unit of fresh

	floor, forgotten, retained, lost []float32 // see fade
}

func (f *floors) grow(n, h int) {
	f.question.width = h
	f.fresh.width = h
	f.question.grow(n)
	f.fresh.grow(n)
	f.active = resize(f.active, n*h/8)
	for _, v := range []*[]float32{&f.floor, &f.forgotten, &f.retained, &f.lost} {
		*v = resize(*v, n)
	}
}

// findFloors computes the logit of each head's question for a student without answers, and without dropout.
func (t *thread) findFloors() {
	w := &t.e.w
	p := &t.e.w.params
	d := &t.heads
	f := &t.floors
	n := t.heads.count()
	h := t.x.width
	f.grow(n, h)
	t.starts = resize(t.starts, n)
	for k := range n {
		t.starts[k] = w.freshStart(d.itemGap[k] == unknownItem)
	}
	t.sumRows(n, f.question.by(t.order), rows{h, p.es}.by(d.skill), rows{h, p.ei}.by(d.item), t.zeroRows())
	t.multiply(n, f.question, w.joinOf(t.e.tiles, streams), t.starts, f.fresh)
	t.relu(f.fresh.data[:n*h], f.active)
	t.dotRows(n, f.fresh.by(t.order), rows{0, p.w}.by(t.order), f.floor)
}

// applyFloors lowers the heads' logits to account for forgetting during their pauses.
func (t *thread) applyFloors() {
	d := &t.heads
	f := &t.floors
	n := t.heads.count()
	t.findFloors()
	t.dotRows(n, d.output.by(t.order), t.e.w.ends.by(d.end), f.forgotten)
	for k := range n {
		d.logits[k], f.retained[k], f.lost[k] = fade(d.logits[k], f.floor[k]+t.e.w.params.b[0], -f.forgotten[k])
	}
}

// fadeBackward applies the chain rule through fade. It replaces heads.slope with the derivatives of the loss with
// respect to z, and floors.lost with the negated derivatives with respect to Y. No gradient flows into the floor.
func (t *thread) fadeBackward() {
	d := &t.heads
	f := &t.floors
	for k, slope := range d.slope[:t.heads.count()] {
		d.slope[k], f.lost[k] = slope*f.retained[k], slope*f.lost[k]
	}
}

// scaleByLost returns each head's ReLU output r multiplied by floors.lost. These rows are summed into the gradient of
// the forgetting tables.
func (t *thread) scaleByLost() vector.RowSet {
	d := &t.heads
	to := t.floors.question.by(t.order)
	t.rowDrops = vector.DropRowsArgs{
		Rows: t.heads.count(), Groups: t.x.width / vector.GroupUnits, Dst: to, Src: d.output.by(t.order),
		Keep: t.keepBits(placeOutput), Factor: &t.floors.lost[0], Gain: 1,
	}
	t.e.tiles.ops.DropRows(&t.rowDrops)
	return to
}

// addForgettingGradient adds the gradient that flows through the forgetting term Y to the gradient of heads.a.
func (t *thread) addForgettingGradient() {
	d := &t.heads
	t.rowDrops = vector.DropRowsArgs{
		Rows: t.heads.count(), Groups: t.x.width / vector.GroupUnits, Dst: d.a.by(t.order), Src: t.e.w.ends.by(d.end),
		Keep: t.keepBits(placeOutput), Factor: &t.floors.lost[0], Gain: t.gain,
	}
	t.e.tiles.ops.AddRows(&t.rowDrops)
}

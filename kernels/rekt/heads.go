package rekt

import (
	"slices"
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// heads holds the state of the prediction heads in a wave. There is one head, and one row, for each predicted answer.
type heads struct {
	questions
	joined rows             // [3H + rowPadding]: student h, skill h and question embedding, after dropout; later their gradients
	a      rows             // [H]: the relu's input; the backward pass overwrites it with its gradient
	output rows             // [H]: the relu's output r, after dropout
	eachA  []unsafe.Pointer // address of each row of a

	// One row per entry of questions.repeats.
	itemState rows // [H]: the item stream's h after dropout; the backward pass overwrites it with its gradient
	itemA     rows // [H]: the partial sum of a, including the item's terms; the backward pass stores a's gradient here

	// One value per head, padded to whole vectors.
	logits, right, loss, slope []float32
}

// questionPart is the index of the question embedding q among the H-wide blocks of heads.joined. It follows the student
// and skill blocks.
const questionPart = 2

func newHeads(h int) heads {
	return heads{joined: rows{width: 3*h + rowPadding}, a: rows{width: h}, output: rows{width: h}, itemState: rows{width: h}, itemA: rows{width: h}}
}

// take allocates the heads' buffers from the arena.
func (d *heads) take(memory *vector.Arena) {
	n := d.count()
	for _, r := range []*rows{&d.joined, &d.a, &d.output} {
		r.take(memory, n)
	}
	d.itemState.take(memory, len(d.repeats))
	d.itemA.take(memory, len(d.repeats))
	d.eachA = d.a.pointers(d.eachA)
	whole := (n + vector.ScoreUnits - 1) / vector.ScoreUnits * vector.ScoreUnits
	for _, v := range []*[]float32{&d.logits, &d.right, &d.loss, &d.slope} {
		*v = resize(*v, whole)
		clear((*v)[n:])
	}
}

// resize returns an uninitialised slice of length n, reusing v if it is large enough.
func resize[T any](v []T, n int) []T { return slices.Grow(v[:0], n)[:n] }

// planHeads lists the questions of the wave and draws their dropout.
func (t *thread) planHeads(ask questionMode) {
	w := &t.wave
	d := &t.heads
	d.list(t.e.shape, w, ask)
	d.findVias(w)
	t.chooseSources(d.answer)
	var kept []uint32
	if ask == toLearn {
		kept = t.drawHidden()
	}
	d.hideItems(w, ask, kept)
	d.findReads(w)
	d.findPauses(t.e.shape.Clocks, w)
	d.take(&t.memory)
	t.watch.end(planning)
	for _, place := range []int{placeQuestion, placeState + student, placeState + skill, placeOutput} {
		t.drawDropout(place)
	}
	gather(t.sources, t.sources, d.repeats) // safe in place, because the indices ascend
	t.sources = t.sources[:len(d.repeats)]
	t.drawDropout(placeState + item)
	t.watch.end(dropout)
}

// part returns the kth block of H columns of joined.
func (t *thread) part(k int) vector.RowSet {
	return t.heads.joined.fromColumn(k * t.x.width).by(t.order)
}

// beginChains returns, for each head, the address of the values to which the product with Wo is added: the bias plus
// the gap and pause terms.
func (t *thread) beginChains() []unsafe.Pointer {
	w := &t.e.w
	d := &t.heads
	if t.e.shape.Clocks != NoClock {
		t.sumRows(d.count(), d.a.by(t.order), w.starts.by(d.start), w.rhythm.by(d.rhythm), t.zeroRows())
		return d.eachA
	}
	starts := resize(t.starts, d.count())
	for k, row := range d.start {
		starts[k] = w.starts.address(int(row))
	}
	t.starts = starts
	return starts
}

// joinItems adds the item LSTM's contribution to the heads in questions.repeats, and stores those sums in heads.itemA.
// It returns the address of each head's sum so far, in heads.itemA or heads.a.
func (t *thread) joinItems() []unsafe.Pointer {
	d := &t.heads
	n := len(t.heads.repeats)
	if n == 0 {
		return d.eachA
	}
	t.dropOut(n, d.itemState.by(t.order), t.streams[item].h.by(d.repeatReads), t.keepBits(placeState+item))
	t.starts = resize(t.starts, d.count())
	gather(t.starts, d.eachA, d.repeats)
	t.multiply(n, d.itemState, t.e.w.joinOf(t.e.tiles, item), t.starts, d.itemA)
	copy(t.starts, d.eachA)
	for k, head := range d.repeats {
		t.starts[head] = d.itemA.address(k)
	}
	return t.starts
}

// join runs the heads' forward pass and computes their logits.
func (t *thread) join() {
	t.joinWithoutFloors()
	if t.e.shape.Floor {
		t.applyFloors()
	}
}

// joinWithoutFloors is like join, but with Shape.Floor the logits do not include forgetting yet.
func (t *thread) joinWithoutFloors() {
	w := &t.e.w
	p := &t.e.w.params
	d := &t.heads
	n := t.heads.count()
	h := t.x.width
	a := d.a.by(t.order)
	q := t.part(questionPart)
	t.sumRows(n, q, rows{h, p.es}.by(d.skill), rows{h, p.ei}.by(d.item), t.zeroRows())
	t.dropOut(n, q, q, t.keepBits(placeQuestion))
	for k := range questionPart {
		t.dropOut(n, t.part(k), t.streams[k].h.by(d.read[k]), t.keepBits(placeState+k))
	}
	t.multiply(n, d.joined, w.join.rows(t.e.tiles, 0, questionPart*h), t.beginChains(), d.a)
	t.multiply(n, d.joined.fromColumn(questionPart*h), w.joinOf(t.e.tiles, streams), t.joinItems(), d.a)

	ops := t.e.tiles.ops
	t.rowPositives = vector.PositiveRowsArgs{Rows: n, Groups: h / vector.GroupUnits, Keep: t.keepBits(placeOutput), Src: a}
	ops.PositiveRows(&t.rowPositives)
	t.dropOut(n, d.output.by(t.order), a, t.keepBits(placeOutput))
	t.dotRows(n, d.output.by(t.order), t.outputWeights(), d.logits)
	for k := range d.logits[:n] {
		d.logits[k] += p.b[0]
	}
}

// outputWeights returns each head's output weights. Their dot product with heads.output, plus the bias, is the logit.
func (t *thread) outputWeights() vector.RowSet {
	if t.e.shape.Floor {
		return rows{0, t.e.w.params.w}.by(t.order)
	}
	return t.e.w.ends.by(t.heads.end)
}

// score adds the losses to the sums, and computes their derivatives with respect to the logits.
func (t *thread) score() error {
	d := &t.heads
	n := t.heads.count()
	if bad := slices.IndexFunc(d.logits, func(z float32) bool { return !kernels.Finite(z) }); bad >= 0 {
		return t.rangeErrorAt("logit", bad)
	}
	copy(d.right, d.label)
	t.scores = vector.ScoreArgs{Z: &d.logits[0], Right: &d.right[0], Loss: &d.loss[0], Slope: &d.slope[0], N: len(d.logits)}
	t.e.tiles.ops.Score(&t.scores)
	loss, ok := t.fixedSum(d.loss[:n])
	if !ok {
		return t.rangeErrorAt("logit", slices.IndexFunc(d.loss, func(loss float32) bool { return !(loss < kernels.FixedLimit) }))
	}
	t.sums.counters[kernels.CountLoss] += loss
	t.sums.counters[kernels.CountAnswers] += int64(n)
	return nil
}

// outputBack adds the gradients of w, b, Bo and the gap and pause tables to the sums. It overwrites a with its
// gradient.
func (t *thread) outputBack() error {
	d := &t.heads
	n := t.heads.count()
	h := t.x.width
	output := d.output.by(t.order)
	a := d.a.by(t.order)
	s := &t.sums
	forgetting := output // the rows to add to the gradient of the forgetting tables
	if t.e.shape.Floor {
		t.fadeBackward()
		forgetting = t.scaleByLost()
	}
	t.addUp(s.b, d.slope[:n])
	t.rowDrops = vector.DropRowsArgs{
		Rows: n, Groups: h / vector.GroupUnits, Dst: output, Src: output, Keep: t.keepBits(placeOutput), Factor: &d.slope[0], Gain: 1,
	}
	t.e.tiles.ops.DropRows(&t.rowDrops)
	t.rowDrops.Src = t.outputWeights()
	t.rowDrops.Dst = a
	t.rowDrops.Gain = t.gain
	t.e.tiles.ops.DropRows(&t.rowDrops)
	if t.e.shape.Floor {
		t.addForgettingGradient()
	}
	bad := t.fixRows(n, output, sumsOf(s.w, 0, t.order))
	if bad < 0 {
		bad = t.fixRows(n, a, sumsOf(s.head[4*h*h:], 0, t.order), sumsOf(s.ts, h, d.skillGap), sumsOf(s.ti, h, d.itemGap))
	}
	if bad < 0 && t.e.shape.Clocks != NoClock {
		bad = t.fixRows(n, forgetting, sumsOf(s.forget[student], h, d.forget[student]), sumsOf(s.forget[skill], h, d.forget[skill]), sumsOf(s.forget[item], h, d.forget[item]))
		t.fixRows(n, a, sumsOf(s.rhythm[student], h, d.pause[student]), sumsOf(s.rhythm[skill], h, d.pause[skill]), sumsOf(s.rhythm[item], h, d.pause[item]))
	}
	if bad >= 0 {
		return t.rangeErrorAt("the head", bad)
	}
	return nil
}

// joinBack runs the backward pass through Wo. It adds the gradients of Wo and of the questions' embeddings to the sums,
// and computes the gradients of the streams' h.
func (t *thread) joinBack() error {
	d := &t.heads
	n := t.heads.count()
	h := t.x.width
	t.runs.split(t.wave.seqs, d.first, t.order[:n])
	if err := t.addOuter("Wo", t.sums.head[:3*h*h], d.joined, vector.Factor{Rows: d.eachA[:n], Width: h}); err != nil {
		return err
	}
	if err := t.joinItemsBack(); err != nil {
		return err
	}
	if t.e.w.sparseBack != nil { // only about a third of the units survive the relu and dropout
		t.multiplySparse(n, d.a.by(t.order), t.keepBits(placeOutput), 1, t.e.w.sparseBack, t.zeros, d.joined)
	} else {
		t.multiply(n, d.a, t.e.w.back, nil, d.joined)
	}
	add := t.addDropped
	if t.wave.regular {
		add = t.dropOut
	}
	for k := range questionPart {
		add(n, t.streams[k].dh.by(d.read[k]), t.part(k), t.keepBits(placeState+k))
	}
	dq := t.part(questionPart)
	t.dropOut(n, dq, dq, t.keepBits(placeQuestion))
	t.findSums(d.skill, d.item)
	if bad := t.fixRows(n, dq, sumsOf(t.sums.es, h, t.skillSum), sumsOf(t.sums.ei, h, t.itemSum)); bad >= 0 {
		return t.rangeErrorAt("the question", bad)
	}
	return nil
}

// joinItemsBack runs the backward pass of joinItems.
func (t *thread) joinItemsBack() error {
	d := &t.heads
	n := len(t.heads.repeats)
	h := t.x.width
	if n == 0 {
		return nil
	}
	t.factors = resize(t.factors, n)
	gather(t.factors, d.eachA, d.repeats)
	t.runs.split(t.wave.seqs, d.first, d.repeats)
	if err := t.addOuter("Wo", t.sums.head[3*h*h:4*h*h], d.itemState, vector.Factor{Rows: t.factors, Width: h}); err != nil {
		return err
	}
	t.copyRows(n, d.itemA.by(t.order), d.a.by(d.repeats))
	t.multiply(n, d.itemA, t.e.w.itemBack, nil, d.itemState)
	t.addDropped(n, t.streams[item].dh.by(d.repeatReads), d.itemState.by(t.order), t.keepBits(placeState+item))
	return nil
}

// rangeErrorAt returns the error for an out-of-range value in a head.
func (t *thread) rangeErrorAt(tensor string, head int) error {
	return t.wave.rangeError(tensor, t.heads.answer[head], 1)
}

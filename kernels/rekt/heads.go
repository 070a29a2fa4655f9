package rekt

import (
	"slices"
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// heads is the state of the heads of a wave, by asked answer.
type heads struct {
	joined            rows             // [4H + apart]: h of the streams and q, after dropout; on the way back, its gradient
	a                 rows             // [H]: before the relu; after the backward pass, its gradient
	output            rows             // [H]: after the relu and dropout
	eachJoined, eachA []unsafe.Pointer // where each row of joined and a begins

	// Numbers, not rows. There are some more than heads, so that whole vectors can be computed.
	logits, right, loss, slope []float32

	// What the head reads, and to what its gradients are added.
	answer, skill, item []int32
	read                [streams][]int32 // step, or -1
	skillGap, itemGap   []int32
	rhythm, end         []int32          // rows of weights.rhythm and weights.ends
	pause, forget       [streams][]int32 // rows of the tables of clocks; forget may be -1
	skillSum, itemSum   []int32          // rows of the step's sums of Es and Ei
}

func newHeads(h int) heads {
	return heads{joined: rows{width: 4*h + apart}, a: rows{width: h}, output: rows{width: h}}
}

// grow makes room for n heads.
func (d *heads) grow(n int) {
	d.output.grow(n)
	if d.joined.grow(n) {
		d.eachJoined = d.joined.pointers()
	}
	if d.a.grow(n) {
		d.eachA = d.a.pointers()
	}
	whole := (n + vector.ScoreUnits - 1) / vector.ScoreUnits * vector.ScoreUnits
	for _, v := range []*[]float32{&d.logits, &d.right, &d.loss, &d.slope} {
		*v = resize(*v, whole)
		clear((*v)[n:])
	}
	for _, v := range []*[]int32{&d.answer, &d.skill, &d.item, &d.skillGap, &d.itemGap, &d.rhythm, &d.end, &d.skillSum, &d.itemSum} {
		*v = resize(*v, n)
	}
	for k := range streams {
		for _, v := range []*[]int32{&d.read[k], &d.pause[k], &d.forget[k]} {
			*v = resize(*v, n)
		}
	}
}

// resize returns a slice of length n, in the memory of v if it is large enough. Its content is undefined.
func resize[T any](v []T, n int) []T { return slices.Grow(v[:0], n)[:n] }

// readAsked sets what the heads of the wave's asked answers read.
func (t *thread) readAsked() {
	w, d := &t.wave, &t.heads
	d.grow(len(w.asked))
	for n := range w.asked {
		q := &w.asked[n]
		d.answer[n], d.skill[n], d.item[n] = q.answer, w.skill[q.answer], q.row
		for k := range streams {
			d.read[k][n] = w.streams[k].read[q.via[k]]
		}
		if q.hidden {
			d.read[item][n] = -1
		}
		d.skillGap[n], d.itemGap[n] = q.skillGap, q.itemGap
	}
	if t.e.shape.Clocks == NoClock {
		clear(d.end) // there is one row
		return
	}
	for n := range w.asked {
		waits := w.asked[n].waits
		d.rhythm[n], d.end[n] = int32(waits.rhythm()), int32(waits.forgotten())
		for k, length := range waits {
			d.pause[k][n], d.forget[k][n] = int32(min(length, longPause)), int32(max(-1, length-longPause-1))
		}
	}
}

// part returns the columns of joined that one stream or, after the last stream, the question has.
func (t *thread) part(k int) vector.RowSet {
	return rows{t.heads.joined.width, t.heads.joined.data[k*t.x.width:]}.by(t.order)
}

// join computes the heads up to their logits.
func (t *thread) join() {
	w, p, d, n := &t.e.w, &t.e.w.params, &t.heads, len(t.wave.asked)
	h := t.x.width
	for k := range streams {
		t.dropOut(n, t.part(k), t.streams[k].h.by(d.read[k]), d.answer, placeState+k)
	}
	t.sumRows(n, t.part(streams), rows{h, p.es}.by(d.skill), rows{h, p.ei}.by(d.item), t.none())
	t.dropOut(n, t.part(streams), t.part(streams), d.answer, placeQuestion)
	a := d.a.by(t.order)
	t.sumRows(n, a, rows{0, p.head[4*h*h:]}.by(t.order), rows{h, p.ts}.by(d.skillGap), rows{h, p.ti}.by(d.itemGap))
	if t.e.shape.Clocks != NoClock {
		t.sumRows(n, a, a, w.rhythm.by(d.rhythm), t.none())
	}
	t.multiply(n, d.joined, w.join, d.eachA, d.a)

	ops := t.e.tiles.ops
	t.rowPositives = vector.PositiveRowsArgs{Rows: n, Groups: h / vector.GroupUnits, Keep: t.keepBits(d.answer, placeOutput), Src: a}
	ops.PositiveRows(&t.rowPositives)
	t.dropOut(n, d.output.by(t.order), a, d.answer, placeOutput)
	t.dotRows(n, d.output.by(t.order), t.outputWeights(), d.logits)
	for k := range d.logits[:n] {
		d.logits[k] += p.b[0]
	}
	if t.e.shape.Floor {
		t.applyFloors()
	}
}

// outputWeights returns what each head's r is multiplied by for z.
func (t *thread) outputWeights() vector.RowSet {
	if t.e.shape.Floor {
		return rows{0, t.e.w.params.w}.by(t.order)
	}
	return t.e.w.ends.by(t.end)
}

// score adds the losses, and sets the slopes of the loss by the logits.
func (t *thread) score() error {
	w, d, n := &t.wave, &t.heads, len(t.wave.asked)
	for k := range w.asked {
		d.right[k] = float32(w.asked[k].right)
		if !kernels.Finite(d.logits[k]) {
			return t.faultAt("logit", k)
		}
	}
	t.scores = vector.ScoreArgs{Z: &d.logits[0], Right: &d.right[0], Loss: &d.loss[0], Slope: &d.slope[0], N: len(d.logits)}
	t.e.tiles.ops.Score(&t.scores)
	for k, loss := range d.loss[:n] {
		q, ok := kernels.ToFixed(loss)
		if !ok {
			return t.faultAt("logit", k)
		}
		t.sums.counters[kernels.CountLoss] += q
	}
	t.sums.counters[kernels.CountAnswers] += int64(n)
	return nil
}

// outputBack adds the gradients of w, b and what the heads' chains begin with. It replaces a by its gradient.
func (t *thread) outputBack() error {
	d, n, h := &t.heads, len(t.wave.asked), t.x.width
	output, a, s := d.output.by(t.order), d.a.by(t.order), &t.sums
	forgetting := output // what the sums of the forgetting tables get
	if t.e.shape.Floor {
		t.splitSlopes()
		forgetting = t.scaleByLost()
	}
	t.addUp(s.b, d.slope[:n])
	t.rowDrops = vector.DropRowsArgs{
		Rows: n, Groups: h / vector.GroupUnits, Dst: output, Src: output, Keep: t.keepBits(d.answer, placeOutput), Factor: &d.slope[0], Gain: 1,
	}
	t.e.tiles.ops.DropRows(&t.rowDrops)
	t.rowDrops.Dst, t.rowDrops.Src, t.rowDrops.Gain = a, t.outputWeights(), t.gain
	t.e.tiles.ops.DropRows(&t.rowDrops)
	if t.e.shape.Floor {
		t.addSlopesOfForgetting()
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
		return t.faultAt("the head", bad)
	}
	return nil
}

// joinBack runs the heads back: it adds the gradients of Wo and of the questions' embeddings, and sets
// those of the streams' h.
func (t *thread) joinBack() error {
	w, d, n, h := &t.wave, &t.heads, len(t.wave.asked), t.x.width
	t.runs.reset()
	for k := range w.seqs {
		t.runs.add(k, w.firstAsked[k+1]-w.firstAsked[k])
	}
	err := t.addOuter("Wo", t.sums.head[:4*h*h], vector.Factor{Rows: d.eachA[:n], Width: h}, vector.Factor{Rows: d.eachJoined, Width: 4 * h})
	if err != nil {
		return err
	}
	t.multiply(n, d.a, t.e.w.back, nil, d.joined)
	for k := range streams {
		t.addDropped(n, t.streams[k].dh.by(d.read[k]), t.part(k), d.answer, placeState+k)
	}
	dq := t.part(streams)
	t.dropOut(n, dq, dq, d.answer, placeQuestion)
	for k, a := range d.answer {
		d.skillSum[k], d.itemSum[k] = t.skillSum[a], int32(t.sums.items.Find(d.item[k]))
	}
	if bad := t.fixRows(n, dq, sumsOf(t.sums.es, h, d.skillSum), sumsOf(t.sums.ei, h, d.itemSum)); bad >= 0 {
		return t.faultAt("the question", bad)
	}
	return nil
}

// faultAt returns the error for a number of an asked answer that is out of range.
func (t *thread) faultAt(tensor string, asked int) error {
	q := &t.wave.asked[asked]
	return t.fault(tensor, q.sequence, max(int(q.step), 0))
}

package rekt

import (
	"cohort/kernels/vector"
)

// learn adds the losses and gradients of the wave to the thread's sums.
func (t *thread) learn() error {
	for k := range t.streams {
		if k == item || !t.wave.regular {
			clear(t.streams[k].dh.data)
		}
	}
	if err := t.learnHeads(); err != nil {
		return err
	}
	for at := 2 * t.x.width; at < len(t.inputs.data); at += t.inputs.width {
		t.inputs.data[at] = 1
	}
	for k := range t.streams {
		t.backward(k)
		t.watch.end(streamsBack)
		if err := t.addWeights(k); err != nil {
			return err
		}
		t.watch.end(weighing)
	}
	err := t.embedBack()
	t.watch.end(embedding)
	return err
}

// learnHeads runs the heads forward and backward.
func (t *thread) learnHeads() error {
	if t.heads.count() == 0 {
		return nil
	}
	t.join()
	t.watch.end(headsAhead)
	if err := t.score(); err != nil {
		return err
	}
	if err := t.outputBack(); err != nil {
		return err
	}
	t.watch.end(scoring)
	err := t.joinBack()
	t.watch.end(headsBack)
	return err
}

// findSums maps rows of Es and Ei to rows of the thread's sums, in t.skillSum and t.itemSum.
func (t *thread) findSums(skills, items []int32) {
	t.skillSum = resize(t.skillSum, len(skills))
	t.itemSum = resize(t.itemSum, len(skills))
	of := &t.sums.rows
	skillSum := t.skillSum
	itemSum := t.itemSum
	for k, id := range skills {
		skillSum[k] = of.skills.Of(id)
		itemSum[k] = of.items.Of(items[k])
	}
}

// backward runs the backward pass of stream k, from the ends of its chains to their starts. It overwrites stream.gates
// with their gradients dG, and stream.dh with the gradient of the LSTM's input. The caller must still apply the dropout
// mask to stream.dh.
func (t *thread) backward(k int) {
	c := &t.wave.streams[k]
	s := &t.streams[k]
	w := &t.e.w.lstm[k]
	t.backs = vector.BackwardArgs{Stride: 4 * t.x.width, GateRow: 4 * s.gates.width, StateRow: 4 * t.x.width}
	for d := len(c.first) - 2; d >= 0; d-- {
		from, end := c.depth(d)
		after, last := c.depth(d + 1)
		firstFinal := from + last - after // first row whose chain ends at this depth
		t.backwardRows(k, d, from, firstFinal, true)
		t.backwardRows(k, d, firstFinal, end, false)
		if d > 0 {
			t.multiply(end-from, s.gates.from(from), w.hBack, nil, s.after)
		}
	}
	t.multiply(c.steps(), s.gates, w.xBack, nil, s.dh)
}

// backwardRows runs the backward pass of stream k for the rows in [from, end), which all have the same depth. The
// argument after says whether their chains continue at the next depth.
func (t *thread) backwardRows(k, depth, from, end int, after bool) {
	if from == end {
		return
	}
	c := &t.wave.streams[k]
	s := &t.streams[k]
	p := &t.backs
	n := from - c.first[depth]
	p.Gates = s.gates.first(from)
	p.Tc = s.tc.first(from)
	p.Head = s.dh.first(from)
	p.Carry = s.carry.first(n)
	p.Before, p.After = nil, nil
	if depth > 0 {
		p.Before = s.c.first(c.first[depth-1] + n)
	}
	if after {
		p.After = s.after.first(n)
	}
	p.N = t.x.width
	p.More = end - from - 1
	t.e.tiles.ops.Backward(p)
}

// addWeights adds the gradients of the weights of stream k's LSTM, sequence by sequence.
func (t *thread) addWeights(k int) error {
	c := &t.wave.streams[k]
	s := &t.streams[k]
	h := t.x.width
	sums := t.sums.lstm[k]
	if c.steps() == 0 {
		return nil
	}
	inputs := t.inputs
	if k == item { // the item stream's U is handled below, so here x is followed directly by the bias's 1 (see panelsOf)
		inputs = inputs.fromColumn(h)
		sums = sums[:(h+1)*4*h]
	} else {
		t.copyRows(c.steps(), inputs.fromColumn(h).by(t.order), s.h.by(c.earlier))
	}
	t.dropOut(c.steps(), inputs.by(t.order), t.x.by(c.on), t.keepBitsBy(placeInput+k, c.rows))
	if err := t.addSteps(sums, inputs, s, c.readers, c.rows); err != nil || k != item {
		return err
	}
	deep := &t.deep
	deep.find(c)
	if len(deep.rows) == 0 {
		return nil
	}
	t.copyRows(len(deep.rows), inputs.by(t.order), s.h.by(deep.earlier))
	return t.addSteps(t.sums.lstm[k][len(sums):], inputs, s, deep.readers, deep.rows)
}

// addSteps adds the outer products of the LSTM inputs and the gate gradients to sums, for the steps listed in rows.
// readers[i] is the answer that is predicted from step rows[i]; it determines the step's sequence.
func (t *thread) addSteps(sums []int64, inputs rows, s *stream, readers, rows []int32) error {
	t.factors = resize(t.factors, len(rows))
	gather(t.factors, s.begin, rows)
	t.runs.split(t.wave.seqs, t.wave.first, readers)
	return t.addOuter("the weights of an LSTM", sums, inputs, vector.Factor{Rows: t.factors, Width: 4 * t.x.width})
}

// deepSteps lists the steps of a stream that are not the first of their chain. Its fields mean the same as in chains.
type deepSteps struct{ readers, rows, earlier []int32 }

func (d *deepSteps) find(c *chains) {
	d.readers = d.readers[:0]
	d.rows = d.rows[:0]
	d.earlier = d.earlier[:0]
	for k, row := range c.earlier {
		if row >= 0 {
			d.readers = append(d.readers, c.readers[k])
			d.rows = append(d.rows, c.rows[k])
			d.earlier = append(d.earlier, row)
		}
	}
}

// embedBack sums the gradients of each answer's LSTM inputs and adds them to the gradients of the embeddings.
func (t *thread) embedBack() error {
	w := &t.wave
	h := t.x.width
	s := &t.sums
	for _, end := range w.first[1:] { // clear each sequence's last row; the student stream overwrites all the others below
		clear(t.x.at(end - 1))
	}
	for k := range t.streams {
		c := &w.streams[k]
		add := t.addDropped
		if k == student {
			add = t.dropOut
		}
		if c.steps() > 0 {
			add(c.steps(), t.x.by(c.of), t.streams[k].dh.by(t.order), t.keepBits(placeInput+k))
		}
	}
	t.findSums(w.skill, w.row)
	bad := t.fixRows(len(w.skill), t.x.by(t.order), sumsOf(s.es, h, t.skillSum), sumsOf(s.ei, h, t.itemSum), sumsOf(s.a, h, w.right))
	if bad >= 0 {
		return w.rangeError("the embeddings", int32(bad), 0)
	}
	return nil
}

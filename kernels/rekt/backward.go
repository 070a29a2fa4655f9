package rekt

import (
	"cohort/kernels"
	"cohort/kernels/vector"
)

// learn adds the losses and gradients of the wave to the thread's sums.
func (t *thread) learn() error {
	t.findSums()
	for k := range t.streams {
		clear(t.streams[k].dh.data[:t.wave.streams[k].steps()*t.x.width])
	}
	if len(t.wave.asked) > 0 {
		if err := t.score(); err != nil {
			return err
		}
		if err := t.outputBack(); err != nil {
			return err
		}
		t.watch.end(scoring)
		if err := t.joinBack(); err != nil {
			return err
		}
		t.watch.end(headsBack)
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

// findSums finds the rows of the step's sums for each answer.
func (t *thread) findSums() {
	w, s := &t.wave, &t.e.step
	t.skillSum, t.itemSum = resize(t.skillSum, len(w.skill)), resize(t.itemSum, len(w.skill))
	for a, id := range w.skill {
		t.skillSum[a], t.itemSum[a] = int32(s.skills.Find(id)), int32(t.sums.items.Find(w.row[a]))
	}
}

// fault returns the error for a number of an answer that is out of range.
func (t *thread) fault(tensor string, sequence int32, step int) error {
	return &kernels.NonFiniteError{Tensor: tensor, Sequence: t.wave.seqs[sequence].ID, Step: step}
}

// backward runs the steps of stream k back, the deepest first. It replaces the gates by their
// gradients dG and dh by the gradient of the input, before dropout.
func (t *thread) backward(k int) {
	c, s, w := &t.wave.streams[k], &t.streams[k], &t.e.w.lstm[k]
	for d := len(c.first) - 2; d >= 0; d-- {
		from, end := c.depth(d)
		after, last := c.depth(d + 1)
		goOn := from + last - after // the first row after which there is no step
		t.backwardRows(k, d, from, goOn, true)
		t.backwardRows(k, d, goOn, end, false)
		if d > 0 {
			t.multiply(end-from, s.gates.from(from), w.hBack, nil, s.after)
		}
	}
	t.multiply(c.steps(), s.gates, w.xBack, nil, s.dh)
}

// backwardRows runs steps of stream k back, all of a depth, from ≤ row < end. after says whether steps follow them.
func (t *thread) backwardRows(k, depth, from, end int, after bool) {
	if from == end {
		return
	}
	c, s, h := &t.wave.streams[k], &t.streams[k], t.x.width
	gates, n := &s.gates.at(from)[0], from-c.first[depth]
	t.backs = vector.BackwardArgs{
		Gates: gates, Stride: 4 * h, N: h, Tc: &s.tc.at(from)[0], Head: &s.dh.at(from)[0], Carry: &s.carry.at(n)[0],
		More: end - from - 1, GateRow: 4 * s.gates.width, StateRow: 4 * h,
	}
	if depth > 0 {
		t.backs.Before = &s.c.at(c.first[depth-1] + n)[0]
	}
	if after {
		t.backs.After = &s.after.at(n)[0]
	}
	t.e.tiles.ops.Backward(&t.backs)
}

// addWeights adds the gradients of the weights of stream k's LSTM, sequence by sequence.
func (t *thread) addWeights(k int) error {
	w, c, s, h := &t.wave, &t.wave.streams[k], &t.streams[k], t.x.width
	t.xs, t.hs, t.dgs = t.xs[:0], t.hs[:0], t.dgs[:0]
	t.runs.reset()
	for n := range w.seqs {
		first := len(t.dgs)
		for _, row := range c.read[w.first[n]:w.first[n+1]] {
			if row >= 0 {
				before := int(c.read[c.of[row]])
				t.xs, t.hs, t.dgs = append(t.xs, s.x.address(int(row), 0)), append(t.hs, s.h.address(before, 0)), append(t.dgs, s.begin[row])
			}
		}
		t.runs.add(n, len(t.dgs)-first)
	}
	return t.addOuter("the weights of an LSTM", t.sums.lstm[k], vector.Factor{Rows: t.dgs, Width: 4 * h},
		vector.Factor{Rows: t.xs, Width: h}, vector.Factor{Rows: t.hs, Width: h + 1})
}

// embedBack adds up the gradients of what each answer gave to the LSTMs, and adds them to those of
// the embeddings.
func (t *thread) embedBack() error {
	w, h, s := &t.wave, t.x.width, &t.sums
	clear(t.x.data[:len(w.skill)*h])
	for k := range t.streams {
		if c := &w.streams[k]; c.steps() > 0 {
			t.addDropped(c.steps(), t.x.by(c.of), t.streams[k].dh.by(t.order), c.of, placeInput+k)
		}
	}
	bad := t.fixRows(len(w.skill), t.x.by(t.order), sumsOf(s.es, h, t.skillSum), sumsOf(s.ei, h, t.itemSum), sumsOf(s.a, h, w.right))
	if bad >= 0 {
		sequence := 0
		for w.first[sequence+1] <= bad {
			sequence++
		}
		return t.fault("the embeddings", int32(sequence), bad-w.first[sequence])
	}
	return nil
}

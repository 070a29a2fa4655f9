package rekt

import (
	"bytes"
	"slices"

	"cohort/kernels"
)

// waveAnswers is about how many answers a wave has, so that its state is still in the second-level
// cache when the backward pass reads it.
const waveAnswers = 400

// leastSequences is how many sequences a wave has at least, if there are so many: the steps on long
// sequences then fill the tiles.
const leastSequences = 3

// wave is a group of sequences that run forward and then backward together. Their answers are
// numbered one after another. No row depends on another sequence, so it does not matter which share
// a wave.
type wave struct {
	seqs  []kernels.Sequence
	first []int // number of each sequence's first answer; then the number of answers

	// regular says that in training each step of the streams student and skill is read by exactly one head.
	regular bool

	// By answer.
	skill, item []int32
	row, right  []int32  // its row of Ei, and whether it is right
	source      []uint64 // sequence ID<<32 | number in the sequence, which its random words are drawn from

	streams       [streams]chains
	skills, items lastAnswers
}

// plan fills the wave with the first of the sequences, which are sorted from the longest to the shortest.
func (w *wave) plan(s kernels.Shape, seqs []kernels.Sequence) {
	answers, n := 0, 0
	w.first = append(w.first[:0], 0)
	for ; n < len(seqs) && (n < leastSequences || answers+len(seqs[n].Items) <= waveAnswers); n++ {
		answers += len(seqs[n].Items)
		w.first = append(w.first, answers)
	}
	w.seqs, w.source = seqs[:n], resize(w.source, answers)
	for _, v := range []*[]int32{&w.skill, &w.item, &w.row, &w.right, &w.streams[student].before, &w.streams[skill].before, &w.streams[item].before} {
		*v = resize(*v, answers)
	}
	w.regular = true
	for k := range w.seqs {
		q := &w.seqs[k]
		w.setAnswers(s, q, w.first[k], w.first[k+1])
		w.regular = w.regular && q.Known == nil && bytes.IndexByte(q.Right, kernels.Unasked) < 0
	}
	for k := range w.streams {
		w.streams[k].layOut()
	}
}

// setAnswers sets the answers from ≤ a < end to those of a sequence, and finds what each reads.
func (w *wave) setAnswers(s kernels.Shape, q *kernels.Sequence, from, end int) {
	skills, items := int32(s.Skills), int32(s.Items)
	w.skill[from] = q.In[0] % skills
	copy(w.skill[from+1:end], q.Ask)
	copy(w.item[from:end], q.Items)
	right := w.right[from:end]
	for t, in := range q.In {
		right[t] = 1 + (in-skills)>>31 // a model of this kind has no further kinds of answers
	}
	right[len(q.In)] = 0
	row, source, before := w.row[from:end], w.source[from:end], w.streams[student].before[from:end]
	for t, n := range q.Items {
		row[t] = n &^ ((items - n) >> 31) // 0 for an item without an embedding
		source[t], before[t] = uint64(q.ID)<<32|uint64(t), int32(from+t-1)
	}
	before[0] = -1
	w.skills.link(w.streams[skill].before[from:end], w.skill[from:end], int32(from), -1)
	w.items.link(w.streams[item].before[from:end], q.Items, int32(from), 0)
}

// fault returns the error for a number of an answer that is out of range. The error counts steps from the answer with the
// number first in its sequence.
func (w *wave) fault(tensor string, answer int32, first int) error {
	source := w.source[answer]
	return &kernels.NonFiniteError{Tensor: tensor, Sequence: uint32(source >> 32), Step: max(int(uint32(source))-first, 0)}
}

// lastAnswers finds the last answer on each skill or item. It counts the answers of all sequences, so that it need not be
// cleared between them.
type lastAnswers struct {
	last  []int32 // by id: the count after the last answer on it
	count int32
}

// maxCount is the count at which lastAnswers starts again.
const maxCount = 1 << 30

// link sets before[t] to the last earlier answer of a sequence with the same id, or to -1. The answers have the numbers from
// first on. Answers with the id none are not linked.
func (l *lastAnswers) link(before, ids []int32, first, none int32) {
	if l.count >= maxCount {
		clear(l.last)
		l.count = 0
	}
	if need := 1 + int(slices.Max(ids)); need > len(l.last) {
		l.last = make([]int32, 2*need)
	}
	last, begin := l.last, l.count+1
	for t, id := range ids {
		earlier := last[id] - begin // negative if it is of another sequence
		before[t] = (first + earlier) | earlier>>31
		if id != none {
			last[id] = begin + int32(t)
		}
	}
	l.count += int32(len(ids))
}

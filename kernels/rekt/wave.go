package rekt

import (
	"bytes"
	"slices"

	"cohort/kernels"
)

// waveAnswers is the approximate maximum number of answers in a wave. It keeps the wave's state in the L2 cache until
// the backward pass reads it.
const waveAnswers = 400

// minSequences is the minimum number of sequences in a wave, unless fewer remain. It gives the matrix products enough
// rows to fill their tiles, even when the sequences are long.
const minSequences = 3

// wave is a group of sequences that go through the forward and backward passes together. Their answers are numbered
// consecutively. No row depends on another sequence, so the grouping does not affect the results.
type wave struct {
	seqs  []kernels.Sequence
	first []int // index of each sequence's first answer, followed by the number of answers

	// regular is true if, in training, each step of the student and skill streams is read by exactly one head.
	regular bool

	// One entry per answer.
	skill, item []int32
	row, right  []int32  // row is the item's row of Ei; right is 1 if the answer is correct
	source      []uint64 // sequence ID<<32 | index in the sequence; selects the answer's random words

	streams       [streams]chains
	skills, items lastAnswers
}

// plan fills the wave with a prefix of seqs, which must be sorted longest first.
func (w *wave) plan(s kernels.Shape, seqs []kernels.Sequence) {
	answers := 0
	n := 0
	w.first = append(w.first[:0], 0)
	for ; n < len(seqs) && (n < minSequences || answers+len(seqs[n].Items) <= waveAnswers); n++ {
		answers += len(seqs[n].Items)
		w.first = append(w.first, answers)
	}
	w.seqs = seqs[:n]
	w.source = resize(w.source, answers)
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

// setAnswers fills the answers in [from, end) from a sequence, and finds the earlier answers that each one reads.
func (w *wave) setAnswers(s kernels.Shape, q *kernels.Sequence, from, end int) {
	skills := int32(s.Skills)
	items := int32(s.Items)
	w.skill[from] = q.In[0] % skills
	copy(w.skill[from+1:end], q.Ask)
	copy(w.item[from:end], q.Items)
	right := w.right[from:end]
	for t, in := range q.In {
		right[t] = 1 + (in-skills)>>31 // 1 if in ≥ skills, which means a correct answer
	}
	right[len(q.In)] = 0
	row := w.row[from:end]
	source := w.source[from:end]
	before := w.streams[student].before[from:end]
	for t, n := range q.Items {
		row[t] = n &^ ((items - n) >> 31) // 0 for an item without an embedding
		source[t] = uint64(q.ID)<<32 | uint64(t)
		before[t] = int32(from + t - 1)
	}
	before[0] = -1
	w.skills.link(w.streams[skill].before[from:end], w.skill[from:end], int32(from), -1)
	w.items.link(w.streams[item].before[from:end], q.Items, int32(from), 0)
}

// rangeError returns the error for an out-of-range value at an answer. The error's Step is the answer's index in its
// sequence minus the last argument, but at least 0.
func (w *wave) rangeError(tensor string, answer int32, first int) error {
	source := w.source[answer]
	return &kernels.NonFiniteError{Tensor: tensor, Sequence: uint32(source >> 32), Step: max(int(uint32(source))-first, 0)}
}

// lastAnswers finds the last answer on each skill or item. Its counter runs across sequences, so the table need not be
// cleared between them.
type lastAnswers struct {
	last  []int32 // for each id, the value of count just after its last answer
	count int32
}

// maxCount is the count at which lastAnswers resets, to avoid overflow.
const maxCount = 1 << 30

// link sets before[t] to the wave index of the latest earlier answer with the id ids[t], or to -1. ids holds the ids of
// one sequence, and the argument first is the wave index of its first answer. Answers whose id equals the last argument
// are not linked.
func (l *lastAnswers) link(before, ids []int32, first, none int32) {
	if l.count >= maxCount {
		clear(l.last)
		l.count = 0
	}
	if need := 1 + int(slices.Max(ids)); need > len(l.last) {
		l.last = make([]int32, 2*need)
	}
	last := l.last
	begin := l.count + 1
	for t, id := range ids {
		earlier := last[id] - begin // negative if the last answer belongs to another sequence
		before[t] = (first + earlier) | earlier>>31
		if id != none {
			last[id] = begin + int32(t)
		}
	}
	l.count += int32(len(ids))
}

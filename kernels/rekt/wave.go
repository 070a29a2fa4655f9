package rekt

import (
	"slices"

	"cohort/kernels"
)

// waveAnswers is about how many answers a wave has, so that its state is still in the second-level
// cache, or near it, when the backward pass reads it.
const waveAnswers = 800

// leastSequences is how many sequences a wave has at least, if there are so many: the steps on long
// sequences then fill the tiles.
const leastSequences = 4

// asking says which answers of a sequence get a logit, and whether the head sees their items.
type asking int

const (
	toLearn asking = iota // those that are asked; some items are hidden, see hidesItem
	byItem                // all but the first
	bySkill               // likewise, without their items
)

// wave is a group of sequences that run forward and then backward together. Their answers are
// numbered one after another. No row depends on another sequence, so it does not matter which share
// a wave.
type wave struct {
	seqs  []kernels.Sequence
	index []int // of each sequence in the call's sequences
	first []int // number of each sequence's first answer; then the number of answers

	skill, row, right []int32 // of each answer: its skill, its row of Ei, and whether it is right
	streams           [streams]chains

	asked      []asked
	firstAsked []int // of each sequence, in asked; then their number

	skills, items lastAnswers // of the current sequence
}

// asked is an answer whose head is computed.
type asked struct {
	answer, row int32 // number of the answer, and the row of Ei that the head sees
	sequence    int32 // index in wave.seqs
	step        int32 // of the sequence: 0 for its second answer, −1 for its first
	// Rows of the tables of gaps.
	skillGap, itemGap int32
	waits             waits // before the question
	right             uint8 // in training, whether the answer is right
	hidden            bool  // the head does not read the item's stream
	// via has the answer that reads what the head reads, by stream: this one, unless others were given with it.
	via [streams]int32
}

// plan fills the wave with sequences from the beginning of part and returns the rest. part has
// indices into seqs, longest sequence first.
func (w *wave) plan(s kernels.Shape, seqs []kernels.Sequence, part []int, drop kernels.Dropout, ask asking) []int {
	w.seqs, w.index, w.first, w.firstAsked = w.seqs[:0], w.index[:0], append(w.first[:0], 0), append(w.firstAsked[:0], 0)
	w.skill, w.row, w.right, w.asked = w.skill[:0], w.row[:0], w.right[:0], w.asked[:0]
	for k := range w.streams {
		w.streams[k].reset()
	}
	for len(part) > 0 && (len(w.seqs) < leastSequences || len(w.skill)+len(seqs[part[0]].Items) <= waveAnswers) {
		q := &seqs[part[0]]
		w.addAnswers(s, q)
		w.addAsked(s, q, drop, ask)
		w.seqs, w.index = append(w.seqs, *q), append(w.index, part[0])
		w.first, w.firstAsked = append(w.first, len(w.skill)), append(w.firstAsked, len(w.asked))
		part = part[1:]
	}
	for k := range w.streams {
		w.streams[k].layOut()
	}
	return part
}

// addAnswers adds the answers of a sequence, and what each reads.
func (w *wave) addAnswers(s kernels.Shape, q *kernels.Sequence) {
	begin := int32(len(w.skill))
	w.skills.clear(s.Skills)
	w.items.clear(1 + int(slices.Max(q.Items)))
	skills := int32(s.Skills)
	for t, n := range q.Items {
		a, of, right := begin+int32(t), int32(0), int32(0)
		if t > 0 {
			of = q.Ask[t-1]
		} else {
			of = q.In[0] % skills
		}
		if t < len(q.In) && q.In[t] >= skills { // a model of this kind has no further kinds of answers
			right = 1
		}
		row := n
		if int(n) > s.Items {
			row = 0
		}
		w.skill, w.row, w.right = append(w.skill, of), append(w.row, row), append(w.right, right)
		before := a - 1
		if t == 0 {
			before = -1
		}
		w.streams[student].addAnswer(before)
		w.streams[skill].addAnswer(w.skills.replace(of, a))
		if before = -1; n != 0 {
			before = w.items.replace(n, a)
		}
		w.streams[item].addAnswer(before)
	}
}

// lastAnswers has the last answer on each skill or item of the current sequence.
type lastAnswers struct {
	last []int32 // by id: the answer, plus 1; 0 if there is none
	ids  []int32 // that have one
}

// clear forgets all answers and makes room for so many ids.
func (l *lastAnswers) clear(ids int) {
	for _, id := range l.ids {
		l.last[id] = 0
	}
	if l.ids = l.ids[:0]; len(l.last) < ids {
		l.last = make([]int32, 2*ids)
	}
}

// replace returns the last answer on an id, or -1, and makes answer a the last one.
func (l *lastAnswers) replace(id, a int32) int32 {
	before := l.last[id] - 1
	l.last[id], l.ids = a+1, append(l.ids, id)
	return before
}

// addAsked adds the answers of the wave's next sequence that get a logit.
func (w *wave) addAsked(s kernels.Shape, q *kernels.Sequence, drop kernels.Dropout, ask asking) {
	begin, sequence := int32(len(w.skill)-len(q.Items)), int32(len(w.seqs))
	for step := -1; step < len(q.In); step++ {
		right := labelOf(s, q, step, ask)
		if right == kernels.Unasked {
			continue
		}
		a := begin + int32(step) + 1
		known := a
		if q.Known != nil && step >= 0 {
			known = begin + q.Known[step]
		}
		hidden := q.Items[step+1] == 0 || ask == bySkill || ask == toLearn && hidesItem(drop, q.ID, step+1)
		w.asked = append(w.asked, asked{})
		n := &w.asked[len(w.asked)-1]
		n.answer, n.row, n.sequence, n.step, n.hidden, n.right = a, w.row[a], sequence, int32(step), hidden, right
		if n.via[student], n.via[skill], n.via[item] = a, a, a; known != a {
			n.via = w.readersBefore(a, known)
		}
		gap := func(stream int) int32 {
			if before := w.streams[stream].before[n.via[stream]]; before >= 0 {
				return gaps[min(int(known-before), len(gaps)-1)]
			}
			return 0
		}
		n.skillGap = gap(skill)
		if n.itemGap = unknownItem; n.hidden {
			n.row = 0
		} else {
			n.itemGap = gap(item)
		}
		for k := 0; k < streams && s.Clocks != NoClock; k++ {
			if before := w.streams[k].before[n.via[k]]; before >= 0 && (k != item || !n.hidden) {
				n.waits[k] = pauseLength(s.Clocks, q.Answered[before-begin], q.Asked[step+1])
			}
		}
	}
}

// labelOf returns what training is to predict at a step, where −1 is the first answer, or kernels.Unasked if the step gets
// no logit. An evaluation has no labels: it gets 0 for every step from 0 on.
func labelOf(s kernels.Shape, q *kernels.Sequence, step int, ask asking) uint8 {
	switch {
	case step >= 0 && ask == toLearn:
		return q.Right[step]
	case step >= 0:
		return 0
	case q.First && ask == toLearn:
		return uint8(q.In[0] / int32(s.Skills))
	}
	return kernels.Unasked
}

// readersBefore returns, for each stream, the answer that reads what answer a would read if it came in the place of
// the answer known.
func (w *wave) readersBefore(a, known int32) (via [streams]int32) {
	for k := range via {
		if via[k] = a; k == student {
			via[k] = known
		}
		for before := w.streams[k].before; before[via[k]] >= known; {
			via[k] = before[via[k]]
		}
	}
	return via
}

// hiddenBelow is floor(0.1·2^32): an item is hidden from the head where its random word is below.
const hiddenBelow = 429496729

// hidesItem reports whether training hides the item of answer t of a sequence from the head.
func hidesItem(d kernels.Dropout, sequence uint32, t int) bool {
	word := kernels.Philox([2]uint32{d.Seed, kernels.PurposeUnknown}, [4]uint32{d.Epoch, sequence, uint32(t), 0})
	return word[0] < hiddenBelow
}

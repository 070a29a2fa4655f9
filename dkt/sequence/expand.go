package sequence

import (
	"iter"

	"cohort/dataplane"
	"cohort/dataplane/support/parallel"
	"cohort/kernels"
)

// isPacked reports whether the set's sequences must be expanded from its histories.
func (s *Set) isPacked() bool { return s.Seqs == nil }

// Len returns the number of sequences.
func (s *Set) Len() int {
	if s.isPacked() {
		return len(s.keys)
	}
	return len(s.Seqs)
}

// Steps returns the length of sequence k, without expanding it.
func (s *Set) Steps(k int) int {
	if !s.isPacked() {
		return len(s.Seqs[k].In)
	}
	first, end := s.rowsOf(s.keys[k])
	return end - first - 1
}

// TotalSteps returns the length of all sequences.
func (s *Set) TotalSteps() (steps int) {
	for k := range s.Len() {
		steps += s.Steps(k)
	}
	return steps
}

// rowsOf returns the range of its history that a sequence covers.
func (s *Set) rowsOf(k key) (first, end int) {
	first = int(k.window) * s.cut.rows()
	return first, min(first+s.cut.rows(), s.histories.Rows(int(k.history)))
}

// All returns each sequence with its index. A sequence must not be modified, and is valid only until the next is returned.
func (s *Set) All() iter.Seq2[int, *kernels.Sequence] {
	return func(yield func(int, *kernels.Sequence) bool) {
		r := s.NewReader()
		for k := range s.Len() {
			if !yield(k, r.At(k)) {
				return
			}
		}
	}
}

// Expand returns the sequences with the given indices. Their columns must not be modified.
func (s *Set) Expand(indices []int32) []kernels.Sequence { return s.ExpandOn(1, indices) }

// ExpandOn is like Expand, but uses several threads.
func (s *Set) ExpandOn(threads int, indices []int32) []kernels.Sequence {
	all := make([]kernels.Sequence, len(indices))
	parallel.Ranges(threads, len(indices), func(from, end int) {
		r := s.NewReader()
		for _, k := range indices[from:end] {
			r.slabRows += s.Steps(int(k)) + 1
		}
		for n := from; n < end; n++ {
			r.expand(int(indices[n]), &all[n])
		}
	})
	return all
}

// Sequences is like Expand for all sequences of the set.
func (s *Set) Sequences() []kernels.Sequence { return s.SequencesOn(1) }

// SequencesOn is like Sequences, but uses several threads.
func (s *Set) SequencesOn(threads int) []kernels.Sequence {
	if !s.isPacked() {
		return s.Seqs
	}
	indices := make([]int32, s.Len())
	for k := range indices {
		indices[k] = int32(k)
	}
	return s.ExpandOn(threads, indices)
}

// Slice returns the sequences [from, to) as a set. They keep their IDs.
func (s *Set) Slice(from, to int) *Set {
	part := *s
	part.answers = unknownAnswers
	part.firstID += from
	if s.keys != nil {
		part.keys = s.keys[from:to]
	}
	if !s.isPacked() {
		part.Seqs = s.Seqs[from:to]
	}
	return &part
}

// chunkSteps is the approximate number of steps in a chunk. It gives an engine enough work for all its threads.
const chunkSteps = 1 << 18

// Chunks divides the set into consecutive parts that are small enough to expand.
func (s *Set) Chunks() iter.Seq[*Set] {
	return func(yield func(*Set) bool) {
		for from := 0; from < s.Len(); {
			to := from
			for steps := 0; to < s.Len() && steps < chunkSteps; to++ {
				steps += s.Steps(to)
			}
			if !yield(s.Slice(from, to)) {
				return
			}
			from = to
		}
	}
}

// Reader reads the sequences of a set in any order. It is not safe for concurrent use.
type Reader struct {
	set      *Set
	rows     dataplane.Answered // the rows of the sequence that is being expanded
	labels   []uint8
	sequence kernels.Sequence

	// The columns of expanded sequences are cut from these slabs, because allocating each of them would cost more than filling it.
	ids      []int32
	outcomes []uint8
	times    []int64
	slabRows int // minimum capacity of a new slab
}

// NewReader returns a reader of the set.
func (s *Set) NewReader() *Reader { return &Reader{set: s} }

// At returns sequence k. It must not be modified, and is valid only until the next call.
func (r *Reader) At(k int) *kernels.Sequence {
	r.ids = r.ids[:0]
	r.outcomes = r.outcomes[:0]
	r.times = r.times[:0]
	r.expand(k, &r.sequence)
	return &r.sequence
}

// take returns the next n elements of a slab. If the slab is full, it is replaced, and its earlier elements stay valid.
func take[T any](slab *[]T, n, minCapacity int) []T {
	if cap(*slab)-len(*slab) < n {
		*slab = make([]T, 0, max(n, minCapacity, min(2*cap(*slab), 8*n)))
	}
	end := len(*slab) + n
	taken := (*slab)[len(*slab):end:end]
	*slab = (*slab)[:end]
	return taken
}

// expand sets q to sequence k.
func (r *Reader) expand(k int, q *kernels.Sequence) {
	s := r.set
	if !s.isPacked() {
		*q = s.Seqs[k]
		return
	}
	key := s.keys[k]
	first, end := s.rowsOf(key)
	skipped := first
	if key.isFiltered { // Options.Only takes the index of a row in the whole history
		skipped = 0
	}
	s.histories.Read(int(key.history), skipped, end, &r.rows)
	r.labels = s.cut.appendLabels(r.labels[:0], &r.rows.History)
	if key.isFiltered {
		s.cut.filterLabels(r.labels, &r.rows.History, first)
	}
	*q = kernels.Sequence{ID: uint32(s.firstID + k)}
	r.fill(q, first-skipped, key.hasMoments)
	for _, change := range s.changes {
		change(int(q.ID), q)
	}
}

// fill sets the columns of q to the rows of r.rows from the given row on.
func (r *Reader) fill(q *kernels.Sequence, first int, hasMoments bool) {
	h := &r.rows.History
	o := &r.set.cut
	steps := len(h.Skill) - first - 1
	q.In = take(&r.ids, steps, r.slabRows)
	q.Ask = take(&r.ids, steps, r.slabRows)
	for t := range steps {
		row := first + t
		q.In[t] = o.Vocabulary.Interaction(h.Skill[row], h.Correct[row], valueAt(h.Level, row), valueAt(h.Pace, row))
	}
	copy(q.Ask, h.Skill[first+1:])
	if o.Vocabulary.Levels > 0 {
		for t, skill := range q.Ask {
			q.Ask[t] = o.Vocabulary.Ask(skill, h.Level[first+t+1])
		}
	}
	q.Right = take(&r.outcomes, steps, r.slabRows)
	copy(q.Right, r.labels[first+1:])
	if hasMoments {
		q.Known = take(&r.ids, steps, r.slabRows)
		moment := int32(0)
		for t := range steps {
			if beginsMoment(h, first+t+1) {
				moment = int32(t + 1)
			}
			q.Known[t] = moment
		}
	}
	if o.Items != nil {
		q.Items = take(&r.ids, steps+1, r.slabRows)
		for t, item := range h.Item[first:] {
			q.Items[t] = o.Items[item]
		}
	}
	if o.Clocks {
		r.fillTimes(q, first)
	}
}

// fillTimes sets the times of q as TimesOf returns them.
func (r *Reader) fillTimes(q *kernels.Sequence, first int) {
	h := &r.rows.History
	q.Answered = take(&r.times, len(h.Skill)-first, r.slabRows)
	q.Asked = q.Answered
	if h.Answered == nil {
		clear(q.Answered)
		return
	}
	copy(q.Answered, h.Answered[first:])
	if h.Asked != nil {
		q.Asked = take(&r.times, len(q.Answered), r.slabRows)
		copy(q.Asked, h.Asked[first:])
	}
}

// valueAt returns a value of an optional column, or 0.
func valueAt(values []uint8, row int) uint8 {
	if values == nil {
		return 0
	}
	return values[row]
}

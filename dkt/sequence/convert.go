package sequence

import (
	"slices"

	"cohort/kernels"
)

// Map returns a set whose sequences are changed by a function, which receives each sequence with its index. The function may
// replace a sequence's columns, but must not modify them, nor change which answers are predicted. It may be called later,
// repeatedly and concurrently.
func (s *Set) Map(change func(k int, q *kernels.Sequence)) *Set {
	out := *s
	if s.isPacked() {
		out.changes = append(slices.Clip(s.changes), func(id int, q *kernels.Sequence) { change(id-s.firstID, q) })
		return &out
	}
	out.Seqs = slices.Clone(s.Seqs)
	for k := range out.Seqs {
		change(k, &out.Seqs[k])
	}
	return &out
}

// Plain converts the set for a model whose only inputs are skill and correctness. It removes the difficulty levels and
// response-time bins from the ids, and clears Sequence.First. The sequences keep their items, and share unchanged
// slices with s.
func (s *Set) Plain(skills int) *Set {
	return s.Map(func(_ int, q *kernels.Sequence) {
		q.In = idsModulo(q.In, int32(2*skills))
		q.Ask = idsModulo(q.Ask, int32(skills))
		q.First = false
	})
}

// idsModulo returns the IDs modulo n. It copies them only if an ID changes.
func idsModulo(ids []int32, n int32) []int32 {
	if len(ids) == 0 || slices.Max(ids) < n {
		return ids
	}
	reduced := make([]int32, len(ids))
	for k, id := range ids {
		reduced[k] = id % n
	}
	return reduced
}

// WithoutSimultaneous converts the set for a model that does not support Sequence.Known. In the result, only the first
// answer of each group that was submitted together is predicted.
func (s *Set) WithoutSimultaneous() *Set {
	out := s.Map(func(_ int, q *kernels.Sequence) {
		if q.Known == nil {
			return
		}
		q.Right = slices.Clone(q.Right)
		for t, known := range q.Known {
			if int(known) <= t {
				q.Right[t] = kernels.Unasked
			}
		}
		q.Known = nil
	})
	if slices.ContainsFunc(s.keys, func(k key) bool { return k.hasMoments }) {
		out.answers = out.countAnswers()
	}
	return out
}

// WithFirstAnswers returns a training set in which each student's very first answer is predicted too (see
// kernels.Sequence.First). The first answers of later windows stay unpredicted, because the student is not new there.
func (s *Set) WithFirstAnswers() *Set {
	return s.Map(func(k int, q *kernels.Sequence) { q.First = s.keys[k].window == 0 })
}

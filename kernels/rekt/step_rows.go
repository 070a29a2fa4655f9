package rekt

import (
	"fmt"
	"math/bits"

	"cohort/kernels"
)

// StepRows lists the rows of Es and Ei that a step's answers use. Only these rows have gradient sums. They are in
// ascending order, so all members agree on the layout, whichever engine they use.
type StepRows struct {
	shape         kernels.Shape
	checker       kernels.Check
	skills, items kernels.Places
	seen          []uint64 // a bit for each id; all 0 between calls
	others        int      // number of sums outside Es and Ei, including the counters
}

// NewStepRows returns an empty StepRows for models of shape s.
func NewStepRows(s kernels.Shape) StepRows {
	return StepRows{
		shape: s, checker: kernels.NewCheck(s), skills: kernels.NewPlaces(s.Skills), items: kernels.NewPlaces(s.Items + 1),
		seen: make([]uint64, max(s.Skills, s.Items+1)/64+1), others: s.ParamCount() - s.Hidden*(s.Skills+s.Items+1) + kernels.CountLen,
	}
}

// Skills returns the rows of Es that have sums.
func (s *StepRows) Skills() *kernels.Places { return &s.skills }

// Items returns the rows of Ei that have sums.
func (s *StepRows) Items() *kernels.Places { return &s.items }

// Assign assigns a row to each skill and item in the sequences, which must have passed Check.
func (s *StepRows) Assign(seqs []kernels.Sequence) {
	seen := s.seen
	skills := int32(s.shape.Skills)
	items := int32(s.shape.Items)
	mark := func(id int32) { seen[id>>6] |= 1 << (id & 63) }
	for k := range seqs {
		mark(seqs[k].In[0] % skills)
		for _, id := range seqs[k].Ask {
			mark(id)
		}
	}
	collectSeen(&s.skills, seen[:skills>>6+1])
	mark(0)
	for k := range seqs {
		for _, id := range seqs[k].Items {
			if id <= items {
				mark(id)
			}
		}
	}
	collectSeen(&s.items, seen)
}

// collectSeen sets places to the ids whose bits are set in seen, in ascending order, and clears the bits.
func collectSeen(places *kernels.Places, seen []uint64) {
	places.Clear()
	for k, word := range seen {
		for ; word != 0; word &= word - 1 {
			places.Add(int32(64*k + bits.TrailingZeros64(word)))
		}
	}
	clear(seen)
}

// Len returns the length of the sums and counters.
func (s *StepRows) Len() int { return s.shape.Hidden*(len(s.skills.IDs)+len(s.items.IDs)) + s.others }

// Covers returns an error unless every step of the sequences has a label, and every skill and embedded item has a row.
// The sequences must have passed Check.
func (s *StepRows) Covers(seqs []kernels.Sequence) error {
	for k := range seqs {
		q := &seqs[k]
		if len(q.Right) != len(q.In) {
			return fmt.Errorf("sequence %d has %d interactions but %d answers; the counts must match", q.ID, len(q.In), len(q.Right))
		}
		missing := s.skills.Find(q.In[0]%int32(s.shape.Skills)) < 0
		for _, id := range q.Ask {
			missing = missing || s.skills.Find(id) < 0
		}
		for _, id := range q.Items {
			missing = missing || (int(id) <= s.shape.Items && s.items.Find(id) < 0)
		}
		if missing {
			return fmt.Errorf("rekt: sequence %d does not belong to the current step", q.ID)
		}
	}
	return nil
}

// Check returns an error if a sequence is invalid for the shape.
func (s *StepRows) Check(seqs []kernels.Sequence) error {
	if err := s.checker.Sequences(seqs); err != nil {
		return err
	}
	for _, q := range seqs {
		if len(q.Items) != len(q.In)+1 {
			return fmt.Errorf("sequence %d has %d interactions but %d items; the counts must match", q.ID, len(q.In), len(q.Items))
		}
		if err := checkKnown(&q); err != nil {
			return err
		}
		if s.shape.Clocks != NoClock && (len(q.Asked) != len(q.Items) || len(q.Answered) != len(q.Items)) {
			return fmt.Errorf("sequence %d has %d answers, but %d question times and %d answer times", q.ID, len(q.Items), len(q.Asked), len(q.Answered))
		}
		for t, n := range q.Items {
			if n < 0 {
				return fmt.Errorf("sequence %d, answer %d: item %d is negative", q.ID, t, n)
			}
		}
	}
	return nil
}

// checkKnown returns an error if Known violates the rules in kernels.Sequence.
func checkKnown(q *kernels.Sequence) error {
	if q.Known != nil && len(q.Known) != len(q.In) {
		return fmt.Errorf("sequence %d has %d interactions, but Known has %d entries", q.ID, len(q.In), len(q.Known))
	}
	previous := int32(0)
	for t, n := range q.Known {
		if n < previous || int(n) > t+1 {
			return fmt.Errorf("sequence %d, answer %d: Known (the number of earlier answers visible to the model) is %d; expected %d to %d", q.ID, t+1, n, previous, t+1)
		}
		previous = n
	}
	return nil
}

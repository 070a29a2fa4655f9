package kernels

import (
	"errors"
	"fmt"
	"math"
)

var errMissingEntry = errors.New("the gradient sums lack an entry for an input in the batch, or their entries are out of order")

// Check validates the arguments of an engine's methods against its shape. It reuses its memory
// from call to call and is not safe for concurrent use.
type Check struct {
	shape Shape
	Rows  Places // index of each interaction id in Sums.Rows; set by the methods Answers and Places
	Asks  Places // index of each question id in Sums.Asked; set by the methods Answers and Places
}

// NewCheck returns a Check for engines of shape s.
func NewCheck(s Shape) Check { return Check{s, NewPlaces(s.Rows()), NewPlaces(s.Asks())} }

// Sequences returns an error if a sequence is empty, if its In and Ask differ in length, or if it
// has an id that is out of range for the shape.
func (c *Check) Sequences(seqs []Sequence) error {
	rows := uint32(c.shape.Rows())
	asks := uint32(c.shape.Asks())
	for _, s := range seqs {
		if len(s.In) == 0 || len(s.In) != len(s.Ask) {
			return fmt.Errorf("sequence %d has %d interactions, but %d target skills", s.ID, len(s.In), len(s.Ask))
		}
		for t, in := range s.In {
			if uint32(in) >= rows || uint32(s.Ask[t]) >= asks {
				return fmt.Errorf("sequence %d, step %d: interaction %d or skill %d is out of range",
					s.ID, t, s.In[t], s.Ask[t])
			}
		}
	}
	return nil
}

// Answers returns an error unless every step has a label of 0, 1 or Unasked, the ids in g are in ascending order, and g
// has a row for every id in seqs. Call Sequences first, because Answers does not check the range of the ids in seqs.
func (c *Check) Answers(seqs []Sequence, g *Sums) error {
	for _, s := range seqs {
		if len(s.Right) != len(s.In) {
			return fmt.Errorf("sequence %d has %d interactions but %d answers; the counts must match", s.ID, len(s.In), len(s.Right))
		}
		for t, right := range s.Right {
			if right > Unasked {
				return fmt.Errorf("sequence %d, step %d: label %d is invalid; it must be 0, 1 or %d (kernels.Unasked)",
					s.ID, t, right, Unasked)
			}
		}
	}
	if err := c.Places(g); err != nil {
		return err
	}
	for _, s := range seqs {
		for t := range s.In {
			if c.Rows.Find(s.In[t]) < 0 || c.Asks.Find(s.Ask[t]) < 0 {
				return errMissingEntry
			}
		}
	}
	return nil
}

// Places sets c.Rows and c.Asks to the positions of the ids in g. It returns an error if those ids are out of range or
// not in ascending order.
func (c *Check) Places(g *Sums) error {
	if !c.Rows.assign(g.Rows) || !c.Asks.assign(g.Asked) {
		return errMissingEntry
	}
	return nil
}

// assign maps each id to its index in ids. It returns false if the ids are out of range or not in ascending order.
func (p *Places) assign(ids []int32) bool {
	p.Clear()
	for n, id := range ids {
		if id < 0 || int(id) >= len(p.at) || (n > 0 && id <= ids[n-1]) {
			return false
		}
		p.Add(id)
	}
	return true
}

// Room returns an error unless z has a slice for each sequence, with one entry for each step.
func (c *Check) Room(seqs []Sequence, z [][]float32) error {
	if len(z) != len(seqs) {
		return fmt.Errorf("the output buffer holds the logits of %d sequences, but the batch has %d sequences", len(z), len(seqs))
	}
	for k, s := range seqs {
		if len(z[k]) != len(s.In) {
			return fmt.Errorf("sequence %d has %d steps, but its output buffer holds %d logits", s.ID, len(s.In), len(z[k]))
		}
	}
	return nil
}

// Logits returns a *NonFiniteError for the first logit in z that is not finite. z[k] has the
// logits of seqs[k].
func (c *Check) Logits(seqs []Sequence, z [][]float32) error {
	for k, s := range seqs {
		for step, v := range z[k] {
			if !Finite(v) {
				return &NonFiniteError{Tensor: "logit", Sequence: s.ID, Step: step}
			}
		}
	}
	return nil
}

// Finite reports whether x is neither ±Inf nor NaN.
func Finite(x float32) bool { return math.Abs(float64(x)) <= math.MaxFloat32 }

package cpu

import (
	"fmt"

	"cohort/kernels"
)

// Predictor holds a model's weights for prediction. It is read-only: any number of lanes may use
// it at the same time. Predictions have the same bits as those of Engine.Logits.
type Predictor struct {
	e        *Engine
	initialH []float32 // [hp]: all zeros, the h of a student without answers
}

// NewPredictor packs the weights and precomputes the table rows of all interactions. The caller must not modify p
// afterwards. An empty path means Best().
func NewPredictor(p *kernels.Params, path Path) (*Predictor, error) {
	e, err := New(p.Shape, Options{Path: path})
	if err != nil {
		return nil, err
	}
	defer e.Close() //nolint:errcheck // a single-threaded engine has nothing to stop
	if err := e.Load(p); err != nil {
		return nil, err
	}
	e.call = call{seqs: []kernels.Sequence{{In: idsBelow(p.Shape.Rows()), Ask: idsBelow(p.Shape.Asks())}}}
	if err := e.foldTable(); err != nil {
		return nil, err
	}
	return &Predictor{e: e, initialH: make([]float32, e.d.hp)}, nil
}

// idsBelow returns the ids from 0 to n−1.
func idsBelow(n int) []int32 {
	ids := make([]int32, n)
	for k := range ids {
		ids[k] = int32(k)
	}
	return ids
}

// Shape returns the shape of the model.
func (p *Predictor) Shape() kernels.Shape { return p.e.d.Shape }

// Path returns the path in use.
func (p *Predictor) Path() Path { return p.e.path }

// StateLen returns the length of a student's state: h and c of each layer, padded.
func (p *Predictor) StateLen() int { return 2 * p.e.d.Layers * p.e.d.hp }

// Run holds part of a student's answers for a Lane to process, and selects the predictions to compute. The lane writes
// To, Before, Logits and Err, which the caller may read once the run has finished.
type Run struct {
	In     []int32   // interactions, may be empty
	From   []float32 // state before In, of length StateLen; nil means no earlier answers
	To     []float32 // receives the state after In; may be nil, or the same slice as From
	Ask    []int32   // per step, the question id to predict just before In[t], or -1 to skip; may be nil
	Before []float32 // Before[t] receives the logit of Ask[t]; Before[0] is unchanged if From is nil
	Logits []float32 // receives the logit of every question id after In (see Select); may be nil
	Err    error     // a *kernels.NonFiniteError if a logit is not finite

	// Select restricts Logits to these ids, in this order. Nil means all ids.
	Select []int32
	// Sigmoid makes the lane write P(correct) to Logits instead of logits.
	Sigmoid bool
}

// Check returns an error if r has an id that is out of range or a slice of the wrong length. Lane.Serve does not call
// it.
func (p *Predictor) Check(r *Run) error {
	d := p.e.d
	for t, x := range r.In {
		if x < 0 || int(x) >= d.Rows() {
			return fmt.Errorf("interaction %d at position %d is out of range for %d interaction codes", x, t, d.Rows())
		}
	}
	for t, ask := range r.Ask {
		if ask < -1 || int(ask) >= d.Asks() {
			return fmt.Errorf("target skill %d at position %d is out of range for %d outputs", ask, t, d.Asks())
		}
	}
	for k, ask := range r.Select {
		if ask < 0 || int(ask) >= d.Asks() {
			return fmt.Errorf("selected skill %d at position %d is out of range for %d outputs", ask, k, d.Asks())
		}
	}
	switch {
	case r.Select != nil && len(r.Logits) != len(r.Select):
		return fmt.Errorf("the output buffer holds %d logits, but %d outputs are selected", len(r.Logits), len(r.Select))
	case (r.Ask != nil && len(r.Ask) != len(r.In)) || len(r.Ask) != len(r.Before):
		return fmt.Errorf("the lengths differ: %d interactions, %d target skills and an output buffer for %d predictions", len(r.In), len(r.Ask), len(r.Before))
	case r.Select == nil && r.Logits != nil && len(r.Logits) != d.Asks():
		return fmt.Errorf("the output buffer holds %d logits, but the model has %d outputs", len(r.Logits), d.Asks())
	case r.From != nil && len(r.From) != p.StateLen(), r.To != nil && len(r.To) != p.StateLen():
		return fmt.Errorf("the input state has %d values and the output state has %d; expected %d", len(r.From), len(r.To), p.StateLen())
	case len(r.In) == 0 && r.From == nil && r.To != nil:
		return fmt.Errorf("an output state requires an input state or at least one interaction")
	}
	return nil
}

// setLogit stores in *to the logit of an asked id, given the top layer's h. It sets r.Err if the logit is not finite.
func (p *Predictor) setLogit(r *Run, h []float32, ask int32, to *float32) {
	head, bias := p.e.w.headRow(&p.e.d, ask)
	*to = p.e.ops.Dot(h[:p.e.d.hp], head) + bias
	if !kernels.Finite(*to) {
		r.Err = &kernels.NonFiniteError{Tensor: "logit", Step: -1}
	}
}

// setLogits fills r.Logits from the top layer's h.
func (l *Lane) setLogits(r *Run, h []float32) {
	for k := range r.Logits {
		ask := int32(k)
		if r.Select != nil {
			ask = r.Select[k]
		}
		l.p.setLogit(r, h, ask, &r.Logits[k])
	}
	if r.Sigmoid {
		l.sigmoids.Apply(l.p.e.ops, r.Logits)
	}
}

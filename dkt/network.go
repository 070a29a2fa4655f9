package dkt

import "cohort/kernels"

// Predictor computes logits.
type Predictor interface {
	// Load makes p the weights of Logits. p must not change until the next Load.
	Load(p *kernels.Params) error
	// Logits sets z[i], which has the length of seqs[i].In, to the logits of the asked answers.
	Logits(seqs []kernels.Sequence, z [][]float32) error
}

// Network does the arithmetic of a training for one member, for a model of any architecture. A step
// is Begin, Gradients, Reduce, Norm if it is wanted, and Update. A training calls all methods from
// one goroutine.
type Network interface {
	Predictor
	// Begin begins a step on the sequences of all members, with the weights p and the moments of
	// Adam.
	Begin(p *kernels.Params, m, v []float32, seqs []kernels.Sequence) error
	// Gradients computes what this member's sequences contribute. It may already have a part of that
	// reduced.
	Gradients(seqs []kernels.Sequence, d kernels.Dropout, r kernels.Reduction) error
	// Counters returns the step's counters: after Gradients those of this member, which the caller
	// may add to; after Reduce those of all members.
	Counters() []int64
	// Reduce adds the members' contributions up and computes the mean gradient.
	Reduce(r kernels.Reduction) error
	// Norm returns the L2 norm of the mean gradient.
	Norm() (float64, error)
	// Update applies Adam or AdamW to the weights p. It may defer updates of what does not occur in
	// the step. lazy says that such rows get none at all.
	Update(p *kernels.Params, m, v []float32, a kernels.AdamStep, lazy bool) error
	// Settle applies the updates that were deferred, after which the weights are complete.
	Settle(p *kernels.Params, m, v []float32) error
}

// Preparer is a Network that waits for a device in Gradients, and can prepare the next step meanwhile.
type Preparer interface {
	// Prepare announces the next step before Gradients of the current step. all will be the argument of the next Begin, and own,
	// unless it is empty, that of the next Gradients. The slices must not change until then.
	Prepare(all, own []kernels.Sequence)
}

// lstm is the network of a Backend: the LSTM of DKT.
type lstm struct {
	Backend
	params  *kernels.Params // of the step
	sums    kernels.Sums
	derived kernels.Derived
	grad    kernels.Gradient
}

// NetworkOf returns the network that computes with b, for models of shape s.
func NetworkOf(b Backend, s kernels.Shape) Network {
	return &lstm{Backend: b, sums: kernels.Sums{Shape: s}}
}

// Begin implements Network.
func (n *lstm) Begin(p *kernels.Params, m, v []float32, seqs []kernels.Sequence) error {
	n.params = p
	n.sums.Place(seqs)
	if err := n.CatchUp(p.Data, m, v, &n.sums); err != nil {
		return err
	}
	return n.Load(p)
}

// Gradients implements Network. With several members, the table's sums are reduced as soon as they
// are final.
func (n *lstm) Gradients(seqs []kernels.Sequence, d kernels.Dropout, r kernels.Reduction) error {
	_, size := r.Seat()
	n.sums.Stays, n.sums.OnTable = size == 1, nil
	if size > 1 {
		n.sums.OnTable = func() { r.Start(n.sums.T()) }
	}
	return n.Backend.Gradients(seqs, d, &n.sums)
}

// Counters implements Network.
func (n *lstm) Counters() []int64 { return n.sums.Counters() }

// sharedRows is the number of table rows from which on the members share the work of deriving
// gradients from them. With fewer, the additional reduction costs more than it saves.
const sharedRows = 1024

// Reduce implements Network. What follows from the table's sums is computed while the others are
// still being reduced.
func (n *lstm) Reduce(r kernels.Reduction) error {
	rank, size := r.Seat()
	rest, pending := n.sums.Data, 0
	if size > 1 { // the table's sums are already being reduced
		rest, pending = rest[len(n.sums.T()):], 1
	}
	r.Start(rest)
	if err := r.Wait(); err != nil {
		return err
	}
	if len(n.sums.Rows) < sharedRows || n.sums.Shape.Direct() {
		rank, size = 0, 1
	}
	if err := n.DeriveShare(n.params, &n.sums, rank, size, &n.derived); err != nil {
		return err
	}
	if size > 1 {
		r.Start(n.derived.Data)
		pending++
	}
	for range pending {
		if err := r.Wait(); err != nil {
			return err
		}
	}
	return n.Mean(&n.sums, &n.derived, &n.grad)
}

// Norm implements Network.
func (n *lstm) Norm() (float64, error) { return n.Backend.Norm(&n.grad) }

// Update implements Network.
func (n *lstm) Update(p *kernels.Params, m, v []float32, a kernels.AdamStep, lazy bool) error {
	absent := kernels.AbsentLater
	if lazy {
		absent = kernels.AbsentNever
	}
	return n.Adam(p.Data, m, v, &n.grad, a, absent)
}

// Settle implements Network.
func (n *lstm) Settle(p *kernels.Params, m, v []float32) error {
	return n.Backend.Settle(p.Data, m, v)
}

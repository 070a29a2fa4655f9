package dkt

import "cohort/kernels"

// Predictor computes logits.
type Predictor interface {
	// Load sets the weights that Logits uses. p must not change until the next Load.
	Load(p *kernels.Params) error
	// Logits sets z[i] to the logits of seqs[i]. z[i] must be as long as seqs[i].In.
	Logits(seqs []kernels.Sequence, z [][]float32) error
}

// Network does the arithmetic of one training process (a member), for a model of any architecture. A step consists of
// Begin, Gradients, Reduce, optionally Norm, and Update. The trainer calls all methods from one goroutine.
type Network interface {
	Predictor
	// Begin starts a step on the sequences of all members, with the weights p and the Adam moments m and v.
	Begin(p *kernels.Params, m, v []float32, seqs []kernels.Sequence) error
	// Gradients computes the gradient sums of this member's sequences. It may start reducing some of the sums through
	// r.
	Gradients(seqs []kernels.Sequence, d kernels.Dropout, r kernels.Reduction) error
	// Counters returns the step's counters, such as the loss and the number of answers. After Gradients they cover only
	// this member, and the caller may add to them. After Reduce they are the totals of all members.
	Counters() []int64
	// Reduce adds the members' contributions up and computes the mean gradient.
	Reduce(r kernels.Reduction) error
	// Norm returns the L2 norm of the mean gradient.
	Norm() (float64, error)
	// Update applies Adam or AdamW to the weights p. It may defer the updates of weight rows that the step does not
	// use. If lazy is true, such rows are not updated at all.
	Update(p *kernels.Params, m, v []float32, a kernels.AdamStep, lazy bool) error
	// Settle applies the deferred updates, which brings all weights up to date.
	Settle(p *kernels.Params, m, v []float32) error
}

// Preparer is a Network that waits for a device in Gradients, and can prepare the next step meanwhile.
type Preparer interface {
	// Prepare announces the next step, and is called before the current step's Gradients. The first slice will be
	// passed to the next step's Begin. The second, unless it is empty, will be passed to that step's Gradients. The
	// slices must not change until then.
	Prepare(all, own []kernels.Sequence)
}

// deviceBackend is a Backend that can leave results on its device, which saves waiting for them. Its methods are
// documented at kernels/cuda.Engine.
type deviceBackend interface {
	DeriveOnDevice(g *kernels.Sums, d *kernels.Derived) error
	AdamOnDevice(theta, m, v []float32, grad *kernels.Gradient, a kernels.AdamStep, absent kernels.Absent) error
}

// lstm implements Network for DKT's LSTM on top of a Backend.
type lstm struct {
	Backend
	params  *kernels.Params // weights of the current step
	sums    kernels.Sums
	derived kernels.Derived
	grad    kernels.Gradient
}

// NetworkOf returns a Network for an LSTM of shape s that uses b for its arithmetic.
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

// Gradients implements Network. With several members, it starts reducing the input table's gradient sums (Sums.T) as
// soon as they are final.
func (n *lstm) Gradients(seqs []kernels.Sequence, d kernels.Dropout, r kernels.Reduction) error {
	_, size := r.Seat()
	n.sums.Stays = size == 1
	n.sums.OnTable = nil
	if size > 1 {
		n.sums.OnTable = func() { r.Start(n.sums.T()) }
	}
	return n.Backend.Gradients(seqs, d, &n.sums)
}

// Counters implements Network.
func (n *lstm) Counters() []int64 { return n.sums.Counters() }

// The members split the work of DeriveShare only if a step uses at least sharedRows rows of the input table. With fewer
// rows, the additional reduction costs more than it saves.
const sharedRows = 1024

// Reduce implements Network. While the other sums are still being reduced, it derives the gradients of the embedding
// and of layer 0's input weights from the input table's sums.
func (n *lstm) Reduce(r kernels.Reduction) error {
	rank, size := r.Seat()
	rest := n.sums.Data
	pending := 0
	if size > 1 { // Gradients has already started reducing Sums.T
		rest = rest[len(n.sums.T()):]
		pending = 1
	}
	r.Start(rest)
	if err := r.Wait(); err != nil {
		return err
	}
	if len(n.sums.Rows) < sharedRows || n.sums.Shape.Direct() {
		rank = 0
		size = 1
	}
	if err := n.deriveGradients(rank, size); err != nil {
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

// deriveGradients computes this member's share of n.derived. If no other member needs the result, it may stay on a
// device.
func (n *lstm) deriveGradients(rank, size int) error {
	if b, ok := n.Backend.(deviceBackend); ok && size == 1 {
		return b.DeriveOnDevice(&n.sums, &n.derived)
	}
	return n.DeriveShare(n.params, &n.sums, rank, size, &n.derived)
}

// Norm implements Network.
func (n *lstm) Norm() (float64, error) { return n.Backend.Norm(&n.grad) }

// Update implements Network.
func (n *lstm) Update(p *kernels.Params, m, v []float32, a kernels.AdamStep, lazy bool) error {
	absent := kernels.AbsentLater
	if lazy {
		absent = kernels.AbsentNever
	}
	if b, ok := n.Backend.(deviceBackend); ok {
		return b.AdamOnDevice(p.Data, m, v, &n.grad, a, absent)
	}
	return n.Adam(p.Data, m, v, &n.grad, a, absent)
}

// Settle implements Network.
func (n *lstm) Settle(p *kernels.Params, m, v []float32) error {
	return n.Backend.Settle(p.Data, m, v)
}

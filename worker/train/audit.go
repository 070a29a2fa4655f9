package train

import (
	"context"
	"errors"
	"slices"

	"cohort/dkt"
	"cohort/dkt/sequence"
	"cohort/kernels"
)

// auditEvery is the number of steps between two audits of members that are equally fast. An audit costs less than a step.
const auditEvery = 100

// closingSample is the number of sequences per member in the audit that ends a round.
const closingSample = 2

// auditor is a network that checks the arithmetic of a round's members. In an audited step, each member also computes the
// share of another member, and the members compare digests of the gradient sums before they add them up.
type auditor struct {
	dkt.Network
	member   dkt.Member
	balancer *balancer
	// sum adds a vector up across the members.
	sum func(v []int64) error
	// reference opens the engine that decides between two members. It is nil if no other engine computes the same bits.
	reference func() (closingNetwork, error)
	// checkKernels runs the known-answer check of this member's CPU kernels.
	checkKernels func() error
	nodes        []string // the members' workers, by rank
	kinds        []int64  // by rank: members of one kind compute the same bits

	step       auditedStep
	sinceAudit int // steps begun since the last audit
	hasAudited bool
}

// auditedStep holds the inputs of a step.
type auditedStep struct {
	params           *kernels.Params
	moment1, moment2 []float32
	all              []kernels.Sequence
	parts            [][]int // each rank's indices into all
	dropout          kernels.Dropout
}

// shareOf returns the sequences of a rank.
func (s *auditedStep) shareOf(rank int) []kernels.Sequence {
	return selectSequences(s.all, s.parts[rank])
}

// selectSequences returns the sequences with the given indices.
func selectSequences(all []kernels.Sequence, indices []int) []kernels.Sequence {
	selected := make([]kernels.Sequence, len(indices))
	for k, index := range indices {
		selected[k] = all[index]
	}
	return selected
}

// beginRound exchanges the members' kinds, and checks that members of one kind start the round with the same weights. Otherwise a
// faulty member and the members that received its weights could outvote a healthy member.
func (a *auditor) beginRound(kind int64, p *kernels.Params) error {
	gathered, err := a.gather(kind, digestWeights(p.Data))
	if err != nil {
		return err
	}
	a.kinds = gathered[0]
	weights := gathered[1]
	for rank := range a.member.Size {
		if weights[rank] != weights[a.ownerFor(rank)] {
			return &ArithmeticError{text: "the workers' weights differ, so training restarts from scratch"}
		}
	}
	return nil
}

// gather exchanges values between the members. The result holds, for each argument, its values by rank.
func (a *auditor) gather(values ...int64) ([][]int64, error) {
	// Each member fills in only its own column of a table, so the sum of all tables holds every member's values.
	table := make([]int64, len(values)*a.member.Size)
	rows := slices.Collect(slices.Chunk(table, a.member.Size))
	for k, value := range values {
		rows[k][a.member.Rank] = value
	}
	err := a.sum(table)
	return rows, err
}

// ownerFor returns the rank whose share the given rank recomputes: the next member of the same kind. It returns the given
// rank if there is no such member.
func (a *auditor) ownerFor(checker int) int {
	owner := (checker + 1) % a.member.Size
	for a.kinds[owner] != a.kinds[checker] {
		owner = (owner + 1) % a.member.Size
	}
	return owner
}

// partition implements dkt.Partition, and remembers the result.
func (a *auditor) partition(ctx context.Context, seqs []kernels.Sequence) (_ [][]int, err error) {
	a.step.parts, err = a.balancer.partition(ctx, seqs)
	return a.step.parts, err
}

// isDue reports whether the current step is audited. The first step of a round is always audited. After that, the
// interval is auditEvery steps times the ratio of the largest share to the smallest. Unequal shares make audits rarer,
// because a slow member needs longer for the share of a fast member.
func (a *auditor) isDue() bool {
	if !a.hasAudited {
		return true
	}
	shares := a.balancer.shares
	interval := auditEvery * slices.Max(shares) / slices.Min(shares)
	return a.sinceAudit >= interval
}

// Begin implements dkt.Network. It keeps the step's inputs, so that an audit can begin the step again. m and v are
// Adam's moments.
func (a *auditor) Begin(p *kernels.Params, m, v []float32, seqs []kernels.Sequence) error {
	a.step = auditedStep{params: p, moment1: m, moment2: v, all: seqs}
	a.sinceAudit++
	return a.Network.Begin(p, m, v, seqs)
}

// Prepare implements dkt.Preparer. It does nothing if an audit is due, because an audit begins its step again and would
// discard the preparation.
func (a *auditor) Prepare(all, own []kernels.Sequence) {
	if p, ok := a.Network.(dkt.Preparer); ok && !a.isDue() {
		p.Prepare(all, own)
	}
}

// Gradients implements dkt.Network. It returns an *ArithmeticError if an audit finds a mismatch.
func (a *auditor) Gradients(seqs []kernels.Sequence, d kernels.Dropout, r kernels.Reduction) error {
	if !a.isDue() {
		return a.Network.Gradients(seqs, d, r)
	}
	a.hasAudited = true
	a.sinceAudit = 0
	a.step.dropout = d
	own, err := a.audit()
	if err != nil {
		return err
	}
	for _, v := range own.early { // start the reductions that the audit has held back
		r.Start(v)
	}
	return own.overflow
}

// runClosingAudit audits a few training sequences with the state st, and discards the gradients. It detects a fault
// that began after the last audited step, before the faulty member leaves or delivers the result. The sample is no
// larger than a regular step.
func (a *auditor) runClosingAudit(st *dkt.State, c dkt.Config, train *sequence.Set) error {
	size := min(train.Len(), closingSample*a.member.Size, c.Batch*c.Accumulate)
	sample := train.Slice(0, size).Sequences()
	a.step = auditedStep{
		params:  st.Params,
		moment1: st.Moment1,
		moment2: st.Moment2,
		all:     sample,
		parts:   new(kernels.Partitioner).Deal(sample, a.member.Size),
		dropout: kernels.Dropout{Seed: c.Seed, Rate: c.Dropout},
	}
	_, err := a.audit()
	return err
}

// audit computes another member's share and then this member's, and compares the digests of all members. The engine is
// left with the sums of this member's share. If two digests of one share differ, audit returns an *ArithmeticError.
func (a *auditor) audit() (own shareResult, err error) {
	other, err := a.computeShare(a.Network, a.ownerFor(a.member.Rank))
	if err != nil {
		return own, err
	}
	own, err = a.computeShare(a.Network, a.member.Rank)
	if err != nil {
		return own, err
	}

	gathered, err := a.gather(own.digest, other.digest)
	if err != nil {
		return own, err
	}
	computed := gathered[0]
	recomputed := gathered[1]
	for checker := range a.member.Size {
		owner := a.ownerFor(checker)
		if computed[owner] != recomputed[checker] {
			ownerVote := vote{rank: owner, digest: computed[owner]}
			checkerVote := vote{rank: checker, digest: recomputed[checker]}
			return own, a.resolve(ownerVote, checkerVote)
		}
	}
	return own, nil
}

// shareResult is the outcome of computing one member's share of a step.
type shareResult struct {
	digest   int64     // of the gradient sums; 0 after an overflow
	early    [][]int64 // the sums that the engine wanted to start reducing during Gradients
	overflow error     // a *kernels.NonFiniteError, which is a result like any other: healthy members agree on it
}

// computeShare computes the gradient sums of a rank's sequences with n, and sends nothing to other members. An overflow
// is returned in the result, not as an error.
func (a *auditor) computeShare(n dkt.Network, rank int) (shareResult, error) {
	s := &a.step
	if err := n.Begin(s.params, s.moment1, s.moment2, s.all); err != nil {
		return shareResult{}, err
	}
	held := &heldReduction{member: a.member}
	err := n.Gradients(s.shareOf(rank), s.dropout, held)
	if _, ok := errors.AsType[*kernels.NonFiniteError](err); ok {
		return shareResult{overflow: err}, nil
	}
	if err != nil {
		return shareResult{}, err
	}

	// Reduce passes the remaining sums to held, which then stops it with errHeld.
	early := held.vectors
	if err := n.Reduce(held); !errors.Is(err, errHeld) {
		return shareResult{}, errors.Join(errors.New("the engine did not provide its gradient sums for an audit"), err)
	}
	return shareResult{digest: digestSums(held.vectors), early: early}, nil
}

// errHeld stops an engine's Reduce once it has offered its sums.
var errHeld = errors.New("the gradient sums are held for an audit")

// heldReduction is a kernels.Reduction that collects the vectors instead of summing them.
type heldReduction struct {
	member  dkt.Member
	vectors [][]int64
}

func (h *heldReduction) Seat() (rank, size int) { return h.member.Rank, h.member.Size }
func (h *heldReduction) Start(v []int64)        { h.vectors = append(h.vectors, v) }
func (h *heldReduction) Wait() error            { return errHeld }

// auditSum returns a function that sums the vectors of audits across the members of g.
func auditSum(ctx context.Context, g dkt.Reducer) func([]int64) error {
	return func(v []int64) error { return g.Reduce(ctx, noEpoch, labelAudit, v) }
}

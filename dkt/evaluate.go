package dkt

import (
	"context"
	"math"
	"slices"

	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/kernels"
)

// Measure computes the metrics of the weights p on a set of sequences. Each member predicts a share of the sequences,
// and all members get the same result.
func Measure(
	ctx context.Context, b Predictor, p *kernels.Params, set *sequence.Set, member Member, r Reducer,
) (metric.Binary, error) {
	measured, _, err := newEvaluator(set, member, false).evaluate(ctx, b, p, reduceCall{r, 0, 0})
	return measured, err
}

// Validation holds the logits that Predict returns for a validation set, and the hash of the weights that produced
// them.
type Validation struct {
	Weights string // see kernels.HashWeights
	Logits  []float32
}

// reduceCall is a Reducer with the epoch and step to call it with.
type reduceCall struct {
	r           Reducer
	epoch, step uint32
}

// sum adds a vector up across the members.
func (c reduceCall) sum(ctx context.Context, v []int64) error {
	return c.r.Reduce(ctx, c.epoch, c.step, v)
}

// Predict returns the logits of the set's predicted answers, in the order of its sequences.
func Predict(b Predictor, p *kernels.Params, set *sequence.Set) ([]float32, error) {
	z, err := shareOfSet(set, Member{Size: 1}).predict(b, p)
	if err != nil {
		return nil, err
	}
	return sequence.Predicted(set, z), nil
}

// setShare is the part of a set that one member predicts.
type setShare struct {
	set     *sequence.Set
	member  Member
	indices []int32 // of the member's sequences
	starts  []int   // for each of them, the index of its first step among all steps of the set
	steps   int     // number of steps in the whole set
}

func shareOfSet(set *sequence.Set, member Member) setShare {
	all := setShare{set: set, member: member, indices: make([]int32, set.Len()), starts: make([]int, set.Len())}
	for k := range set.Len() {
		all.indices[k] = int32(k)
		all.starts[k] = all.steps
		all.steps += set.Steps(k)
	}
	if member.Size == 1 {
		return all
	}
	own := setShare{set: set, member: member, steps: all.steps}
	for _, k := range new(kernels.Partitioner).Deal(outlinesOf(set), member.Size)[member.Rank] {
		own.indices = append(own.indices, int32(k))
		own.starts = append(own.starts, all.starts[k])
	}
	return own
}

// outlinesOf returns sequences that have only the lengths of a set's sequences, which is all that a partition depends on.
func outlinesOf(set *sequence.Set) []kernels.Sequence {
	outlines := make([]kernels.Sequence, set.Len())
	var zeros []int32
	for k := range outlines {
		steps := set.Steps(k)
		if steps > len(zeros) {
			zeros = make([]int32, 2*steps)
		}
		outlines[k].In = zeros[:steps]
	}
	return outlines
}

// predictedAtOnce is the number of sequences that are expanded and predicted at a time.
const predictedAtOnce = 4096

// predict returns a logit for every step of the set, in order. The logits of other members' sequences are 0.
func (s setShare) predict(b Predictor, p *kernels.Params) ([]float32, error) {
	if err := b.Load(p); err != nil {
		return nil, err
	}
	z := make([]float32, s.steps)
	for from := 0; from < len(s.indices); from += predictedAtOnce {
		indices := s.indices[from:min(from+predictedAtOnce, len(s.indices))]
		threads := s.member.threadsFor(len(indices) / sequencesPerThread)
		seqs := s.set.ExpandOn(threads, indices)
		rows := make([][]float32, len(seqs))
		for k := range seqs {
			rows[k] = z[s.starts[from+k]:][:len(seqs[k].In)]
		}
		if err := b.Logits(seqs, rows); err != nil {
			return nil, err
		}
	}
	return z, nil
}

// evaluator measures weights on one set together with the other members. It can be used repeatedly.
type evaluator struct {
	member        Member
	own           setShare
	right         []uint8 // the label of each predicted answer
	unasked       []int   // the indices of the other steps, among all steps of the set
	sharesMetrics bool    // see Config.SharedMetrics
	bits          []int64 // see gatherLogits
}

func newEvaluator(set *sequence.Set, member Member, sharesMetrics bool) *evaluator {
	e := &evaluator{member: member, own: shareOfSet(set, member), sharesMetrics: sharesMetrics}
	e.right = make([]uint8, 0, e.own.steps)
	for _, q := range set.All() {
		for _, right := range q.Right {
			if right == kernels.Unasked {
				e.unasked = append(e.unasked, len(e.right)+len(e.unasked))
			} else {
				e.right = append(e.right, right)
			}
		}
	}
	return e
}

// predicted is like sequence.Predicted, but does not expand the set again.
func (e *evaluator) predicted(steps []float32) []float32 {
	kept := steps[:0]
	from := 0
	for _, step := range e.unasked {
		kept = append(kept, steps[from:step]...)
		from = step + 1
	}
	return append(kept, steps[from:]...)
}

// answersPerThread is the least work for which another thread speeds up the metrics.
const answersPerThread = 4096

// evaluate returns the metrics of the weights p, and the logits of the predicted answers.
func (e *evaluator) evaluate(ctx context.Context, b Predictor, p *kernels.Params, c reduceCall) (metric.Binary, []float32, error) {
	z, err := e.own.predict(b, p)
	if err == nil && e.member.Size > 1 {
		err = e.gatherLogits(ctx, z, c)
	}
	if err != nil {
		return metric.Binary{}, nil, err
	}
	z = e.predicted(z)
	threads := e.member.threadsFor(len(z) / answersPerThread)
	if !e.sharesMetrics {
		measured, err := metric.ComputeOn(threads, z, e.right)
		return measured, z, err
	}
	measured, err := metric.ComputeSharedOn(threads, z, e.right, e.member.Rank, e.member.Size, func(v []int64) error { return c.sum(ctx, v) })
	return measured, z, err
}

// gatherLogits fills in the logits that other members have computed. Each member sends the bit patterns of its own
// logits as integers, and 0 for all other logits, so summing across the members yields every logit exactly. The
// integers are signed, so that they travel as 32 bits.
func (e *evaluator) gatherLogits(ctx context.Context, z []float32, c reduceCall) error {
	e.bits = slices.Grow(e.bits[:0], len(z))[:len(z)]
	bits := e.bits
	for k, v := range z {
		bits[k] = int64(int32(math.Float32bits(v)))
	}
	if err := c.sum(ctx, bits); err != nil {
		return err
	}
	for k, v := range bits {
		z[k] = math.Float32frombits(uint32(v))
	}
	return nil
}

// GatherLogits fills in the logits that other members have computed, which must be 0 in z. epoch and step label the reduction.
func GatherLogits(ctx context.Context, z []float32, r Reducer, epoch, step uint32) error {
	return new(evaluator).gatherLogits(ctx, z, reduceCall{r, epoch, step})
}

// Alone is the Reducer of a round with a single member.
type Alone struct{}

// Reduce leaves the vector unchanged, since it is already the sum over the only member.
func (Alone) Reduce(ctx context.Context, _, _ uint32, _ []int64) error { return ctx.Err() }

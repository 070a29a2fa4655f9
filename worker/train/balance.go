package train

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"cohort/dkt"
	"cohort/kernels"
)

// balanceEvery is the number of steps between two comparisons of the members' speeds.
const balanceEvery = 20

// balancer gives slow members fewer of a step's sequences, so that the other members do not wait for them. All members
// exchange their timings and compute the same partition. The partition does not affect the summed gradients.
type balancer struct {
	sums        dkt.Reducer
	rank        int
	now         func() time.Time
	partitioner kernels.Partitioner
	shares      []int // each member's fraction of a step's answers, in per mille, by rank

	steps       int     // steps since the last comparison
	answerTimes []int64 // nanoseconds per answer, one value for each step since the last comparison

	computed *atomic.Int64 // the nanoseconds of all computations are added to it
}

// newBalancer returns a balancer that begins with equal shares.
func newBalancer(sums dkt.Reducer, member dkt.Member, now func() time.Time) *balancer {
	equalShare := max(1000/member.Size, 1)
	shares := slices.Repeat([]int{equalShare}, member.Size)
	return &balancer{sums: sums, rank: member.Rank, now: now, shares: shares, computed: new(atomic.Int64)}
}

// partition implements dkt.Partition. It divides a step's sequences in proportion to b.shares. Every balanceEvery
// steps, it first updates the shares together with the other members.
func (b *balancer) partition(ctx context.Context, seqs []kernels.Sequence) ([][]int, error) {
	if b.steps == balanceEvery {
		if err := b.exchangeTimes(ctx); err != nil {
			return nil, err
		}
	}
	b.steps++
	return b.partitioner.DealBy(seqs, b.shares), nil
}

// recordTime records how long this member took to compute its sequences of a step. It adds the duration to b.computed,
// and stores the time per answer.
func (b *balancer) recordTime(seqs []kernels.Sequence, took time.Duration) {
	b.computed.Add(took.Nanoseconds())
	answers := 0
	for k := range seqs {
		answers += len(seqs[k].In)
	}
	if answers > 0 {
		b.answerTimes = append(b.answerTimes, took.Nanoseconds()/int64(answers))
	}
}

// timedNetwork wraps a network and reports the duration of each Gradients call.
type timedNetwork struct {
	dkt.Network
	balancer *balancer
	pace     *paceMeter
}

// Gradients implements dkt.Network.
func (t timedNetwork) Gradients(seqs []kernels.Sequence, d kernels.Dropout, r kernels.Reduction) error {
	begin := t.balancer.now()
	err := t.Network.Gradients(seqs, d, r)
	took := t.balancer.now().Sub(begin)
	t.balancer.recordTime(seqs, took)
	t.pace.record(begin, took, t.balancer.shares)
	return err
}

// Prepare implements dkt.Preparer.
func (t timedNetwork) Prepare(all, own []kernels.Sequence) {
	if p, ok := t.Network.(dkt.Preparer); ok {
		p.Prepare(all, own)
	}
}

// exchangeTimes shares each member's median time per answer with all members, and recomputes b.shares.
func (b *balancer) exchangeTimes(ctx context.Context) error {
	times := make([]int64, len(b.shares))
	if n := len(b.answerTimes); n > 0 {
		slices.Sort(b.answerTimes)
		median := b.answerTimes[n/2]
		times[b.rank] = max(median, 1) // 0 means unknown
	}
	if err := b.sums.Reduce(ctx, noEpoch, labelTimings, times); err != nil {
		return err
	}
	b.shares = rebalanceShares(b.shares, times)
	b.steps = 0
	b.answerTimes = b.answerTimes[:0]
	return nil
}

// rebalanceShares computes the members' new shares, in per mille, from their times per answer in nanoseconds. It uses
// integer arithmetic, so that all members get the same result and partition a step identically. It keeps the old shares
// if any time is unknown (0). It also keeps them if no share would change by more than a fifth, because timings on a
// shared machine are noisy.
func rebalanceShares(shares []int, times []int64) []int {
	if slices.Contains(times, 0) {
		return shares
	}
	const scale = int64(1) << 50 // a member's speed is scale/time, in fixed point
	totalSpeed := int64(0)
	for _, t := range times {
		totalSpeed += scale / t
	}

	updated := make([]int, len(shares))
	changed := false
	for rank, t := range times {
		speed := scale / t
		perMille := (1000*speed + totalSpeed/2) / totalSpeed // rounded to the nearest integer
		updated[rank] = max(int(perMille), 1)
		difference := max(updated[rank], shares[rank]) - min(updated[rank], shares[rank])
		if 5*difference > shares[rank] {
			changed = true
		}
	}
	if !changed {
		return shares
	}
	return updated
}

// Package team runs the independent parts of a stage on a worker's threads, and on the other workers of an elastic stage.
// DESIGN.md explains the two ways to use a team, and what happens after a failure.
package team

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"sync/atomic"

	"cohort/worker/collective"
)

// Team computes plans together with the other members of a round. A nil Team computes them alone.
//
// A member keeps the encoded results of all parts. After a change of round, the work starts again from its first plan, and
// the members compute only the parts that none of them has.
type Team struct {
	group      *collective.Group
	round      atomic.Uint64
	rank, size int
	maxSize    int           // the stage's number of tasks
	results    [][][]byte    // by plan and part; nil if this member lacks the result
	words      []int64       // the buffer of broadcast
	plans      atomic.Uint32 // number of plans that the team has completed in this round
}

// MaxSize returns the maximum number of members. Unlike their actual number, it may determine the parts of a plan.
func (t *Team) MaxSize() int { return t.maxSize }

// beginRound makes the team continue with other members.
func (t *Team) beginRound(group *collective.Group, round uint64, rank int) {
	t.group = group
	t.plans.Store(0)
	t.round.Store(round)
	t.rank = rank
	t.size = group.Size()
}

// plansIn returns the number of plans that the team has completed in a round. It is safe for concurrent use.
func (t *Team) plansIn(round uint64) int {
	if t.round.Load() != round {
		return 0
	}
	return int(t.plans.Load())
}

// Run sets the results of all parts of a plan, and finishes it. This member computes up to the given number of parts at once.
func (t *Team) Run(ctx context.Context, threads int, p *Plan) error {
	var err error
	if t == nil || len(p.parts) == 0 {
		err = runParallel(ctx, threads, p.parts)
	} else {
		err = t.share(ctx, threads, p.parts)
	}
	for _, finish := range p.finishes {
		if err == nil {
			err = finish()
		}
	}
	return err
}

// share computes this member's parts, and gives every member all results.
func (t *Team) share(ctx context.Context, threads int, parts []part) error {
	plan := int(t.plans.Load())
	if len(t.results) == plan {
		t.results = append(t.results, make([][]byte, len(parts)))
	}
	results := t.results[plan]
	holders, senders, err := t.computeOwn(ctx, threads, parts, results)
	if err != nil {
		return err
	}
	for k, p := range parts {
		if len(holders[k]) < t.size {
			received, err := t.broadcast(ctx, senders[k], results[k])
			if err != nil {
				return err
			}
			results[k] = received
		}
		if err := p.decode(results[k]); err != nil {
			return fmt.Errorf("decode the result of another worker: %w", err)
		}
	}
	t.plans.Add(1)
	return nil
}

// gather is like share, but only the member with the rank receiver decodes the results. results has those of earlier rounds.
func (t *Team) gather(ctx context.Context, threads int, parts []part, results [][]byte, receiver int) error {
	holders, senders, err := t.computeOwn(ctx, threads, parts, results)
	if err != nil {
		return err
	}
	for k, p := range parts {
		if senders[k] == receiver || slices.Contains(holders[k], receiver) {
			continue
		}
		received, err := t.broadcast(ctx, senders[k], results[k])
		if err != nil {
			return err
		}
		if t.rank != receiver {
			continue
		}
		if err := p.decode(received); err != nil {
			return fmt.Errorf("decode the result of another worker: %w", err)
		}
		results[k] = []byte{} // the receiver never sends a result, so it keeps only the decoded form
	}
	t.plans.Add(1)
	return nil
}

// computeOwn divides the parts whose results no member has, and adds this member's to results. For each part, it returns the ranks
// that had the result before, and a rank that has it now.
func (t *Team) computeOwn(ctx context.Context, threads int, parts []part, results [][]byte) (holders [][]int, senders []int, err error) {
	holders, err = t.findHolders(ctx, results)
	if err != nil {
		return nil, nil, err
	}
	senders = assignParts(parts, holders, t.size)
	var own []part
	for k, p := range parts {
		if senders[k] == t.rank && results[k] == nil {
			computeAndEncode := func() (err error) {
				if err = p.compute(); err == nil {
					results[k], err = p.encode()
				}
				return err
			}
			own = append(own, part{cost: p.cost, compute: computeAndEncode})
		}
	}
	return holders, senders, runParallel(ctx, threads, own)
}

// sum adds a vector up across the members.
func (t *Team) sum(ctx context.Context, v []int64) error {
	return t.group.Reduce(ctx, 0, t.plans.Load(), v)
}

// findHolders returns the ranks of the members that have the result of each part.
func (t *Team) findHolders(ctx context.Context, results [][]byte) ([][]int, error) {
	has := make([]int64, len(results)*t.size)
	for k := range results {
		if results[k] != nil {
			has[k*t.size+t.rank] = 1
		}
	}
	if err := t.sum(ctx, has); err != nil {
		return nil, err
	}
	holders := make([][]int, len(results))
	for at, flag := range has {
		if flag != 0 {
			holders[at/t.size] = append(holders[at/t.size], at%t.size)
		}
	}
	return holders, nil
}

// assignParts returns the rank that sends each part's result. That is a member that has the result already, if there is one. The
// other parts go to the member with the least work, most costly part first.
func assignParts(parts []part, holders [][]int, members int) []int {
	senders := make([]int, len(parts))
	var missing []int
	for k := range parts {
		if len(holders[k]) > 0 {
			senders[k] = holders[k][0]
		} else {
			missing = append(missing, k)
		}
	}
	slices.SortStableFunc(missing, func(a, b int) int { return cmp.Compare(parts[b].cost, parts[a].cost) })
	work := make([]int, members)
	for _, k := range missing {
		senders[k] = slices.Index(work, slices.Min(work))
		work[senders[k]] += parts[k].cost
	}
	return senders
}

// broadcast returns the data of the sender on every member. The other members contribute zeros to a sum, which the protocol
// does not transmit. Each element carries 4 bytes, as a signed number, because the protocol sends such elements as 32 bits.
func (t *Team) broadcast(ctx context.Context, sender int, data []byte) ([]byte, error) {
	if sender != t.rank {
		data = nil
	}
	size := []int64{int64(len(data))}
	if err := t.sum(ctx, size); err != nil {
		return nil, err
	}
	count := int(size[0]+3) / 4
	t.words = slices.Grow(t.words[:0], count)[:count]
	clear(t.words)
	for k := range len(data) / 4 {
		t.words[k] = int64(int32(binary.LittleEndian.Uint32(data[4*k:])))
	}
	for k := len(data) / 4 * 4; k < len(data); k++ { // the last word may be incomplete
		t.words[k/4] |= int64(data[k]) << (8 * (k % 4))
	}
	if err := t.sum(ctx, t.words); err != nil {
		t.words = nil // the failed group may still write to it
		return nil, err
	}
	if sender == t.rank {
		return data, nil
	}
	received := make([]byte, 4*count)
	for k, word := range t.words {
		binary.LittleEndian.PutUint32(received[4*k:], uint32(word))
	}
	return received[:size[0]], nil
}

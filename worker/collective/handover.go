package collective

import (
	"context"
	"math"
	"slices"
)

// HandOver copies v from one member to several others. The arguments from and to are the ranks of the sender and of the
// receivers. Each receiver passes a v of the same length, which is overwritten. Members that neither send nor receive
// may pass nil. Every member must call HandOver, in the same order relative to Reduce. An error during the transfer
// ends the group on every member.
func (g *Group) HandOver(ctx context.Context, from int, to []int, v []int64) error {
	if err := g.checkUsable(ctx, len(v)); err != nil || len(g.peers) == 0 {
		return err
	}
	h := header{kind: kindData, phase: phaseGather, epoch: math.MaxUint32, call: g.started.Add(1), total: uint32(len(v))}
	for _, p := range g.peers {
		g.checkLeft(p)
	}
	defer g.endWith(ctx)()
	if err := g.handOver(ctx, h, from, to, v); err != nil {
		return g.failReduce(err)
	}
	g.completed.Add(1)
	return nil
}

// handOver sends v, receives it or does nothing, depending on this member's role in HandOver.
func (g *Group) handOver(ctx context.Context, h header, from int, to []int, v []int64) error {
	if slices.Contains(to, g.rank) {
		at := slices.IndexFunc(g.peers, func(p *peer) bool { return p.rank == from })
		if err := g.receiveInto(g.peers[at], h, contiguousSpan(v)); err != nil {
			return err
		}
		return g.awaitReceived(ctx, h.phase)
	}
	if g.rank != from {
		return nil
	}
	var receivers []*peer
	for _, p := range g.peers {
		if slices.Contains(to, p.rank) {
			receivers = append(receivers, p)
		}
	}
	return g.sendValues(h, contiguousSpan(v), receivers...)
}

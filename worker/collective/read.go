package collective

import (
	"fmt"
	"slices"
)

// target is a part of the vector that a peer's data fills. In the scatter phase the data is added
// to it, in the gather phase the data replaces it.
type target struct {
	h    header // header of the expected data, except offset and values
	span span   // what is still to be filled
	at   int    // offset of span's first value
}

// earlyChunk is data that came before this member expected it.
type earlyChunk struct {
	h header
	b []byte // the frame, in a buffer of frameLen bytes
}

// receiveInto sets where the peer's next data goes, and consumes the data that has come already. h
// describes the expected data; at is the offset of the first value of s.
func (g *Group) receiveInto(p *peer, h header, s span, at int) error {
	if s.n == 0 {
		return nil
	}
	g.vectorMu.Lock()
	defer g.vectorMu.Unlock()
	p.targets = append(p.targets, target{h, s, at})
	g.unfilled[h.phase].Add(1)
	for len(p.earlyChunks) > 0 && len(p.targets) > 0 {
		c := p.earlyChunks[0]
		if err := g.fillTarget(p, &c.h, c.b); err != nil {
			return err
		}
		p.earlyChunks = slices.Delete(p.earlyChunks, 0, 1)
		p.freeBufs = append(p.freeBufs, c.b)
	}
	return nil
}

// read receives the peer's frames until the connection or the group ends. It closes the connection
// when keepAlive has sent its last frame. It runs in a goroutine of its own for each peer.
func (g *Group) read(p *peer) {
	defer g.wg.Done()
	err := g.readFrames(p)
	if err != nil && !g.hasEnded() {
		g.fail(p.lostError(err))
	}
	<-p.stopped
	_ = p.conn.Close()
}

// readFrames handles frames until a bye, for which it returns nil, or an error. It never waits for
// Reduce to be called, so a lost peer is noticed while this member computes.
func (g *Group) readFrames(p *peer) error {
	b := make([]byte, frameLen)
	for {
		p.extendDeadline(p.conn.SetReadDeadline, g.timings.Stall)
		h, err := readFrame(p.conn, b)
		switch {
		case err != nil:
			return err
		case h.stage != g.stage || h.round != g.round || int(h.rank) != p.rank: // of another round: dropped
		case h.hasValues():
			if b, err = g.receiveData(p, h, b); err != nil {
				g.fail(err)
			}
		case g.handleControl(p, h):
			return nil
		}
	}
}

// receiveData adds the data in b to its target, or stores it until there is one, and returns a
// buffer for the next frame. A peer can be ahead by one gather and one scatter at most, because it
// needs this member's part to go on; so little is stored.
func (g *Group) receiveData(p *peer, h header, b []byte) ([]byte, error) {
	g.vectorMu.Lock()
	defer g.vectorMu.Unlock()
	switch {
	case g.hasEnded(): // the vector belongs to the caller of Reduce again
		return b, nil
	case len(p.targets) > 0:
		return b, g.fillTarget(p, &h, b)
	}
	p.earlyChunks = append(p.earlyChunks, earlyChunk{h, b})
	last := len(p.freeBufs) - 1
	if last < 0 {
		return make([]byte, frameLen), nil
	}
	b, p.freeBufs = p.freeBufs[last], p.freeBufs[:last]
	return b, nil
}

// fillTarget puts the data b into the peer's first target. It returns an error that wraps
// ErrDiverged if the data is not the expected one. The caller holds vectorMu.
func (g *Group) fillTarget(p *peer, h *header, b []byte) error {
	t := &p.targets[0]
	n, want := int(h.values), &t.h
	if h.kind != want.kind || h.call != want.call || h.epoch != want.epoch || h.step != want.step ||
		h.total != want.total || h.phase != want.phase || int(h.offset) != t.at || !t.span.canSkip(n) {
		return fmt.Errorf("%w: member %d is at epoch %d step %d (%d values), but this member is at epoch %d step %d (%d values)",
			ErrDiverged, p.rank, h.epoch, h.step, h.total, want.epoch, want.step, want.total)
	}
	if add := h.phase == phaseScatter; h.kind == kindSparse {
		unpackRows(t.span, n, b[headerLen:], add)
	} else {
		unpackValues(t.span.v[:n], b[headerLen:], h.wide, add)
	}
	if t.span, t.at = t.span.skip(n), t.at+n; t.span.n == 0 {
		p.targets = slices.Delete(p.targets, 0, 1)
		g.countFilled(h.phase)
	}
	return nil
}

// countFilled records that a target is full, and wakes awaitReceived if it was the last target of its phase.
func (g *Group) countFilled(ph phase) {
	if g.unfilled[ph].Add(-1) > 0 {
		return
	}
	select {
	case g.filled <- struct{}{}:
	default: // an earlier token wakes it
	}
}

// handleControl handles a frame without payload. It returns true for a bye, after which the peer
// sends nothing.
func (g *Group) handleControl(p *peer, h header) bool {
	switch h.kind {
	case kindBye:
		p.leftAfter.Store(int64(h.call) + 1)
		g.checkLeft(p)
		return true
	case kindAbort:
		g.fail(g.reportedLoss(p, int(h.offset)))
	case kindHello, kindBeat, kindData, kindSparse:
	}
	return false
}

// reportedLoss returns the error for an abort that peer p sent, which names the lost rank. A peer
// that names itself, this member or no member counts as lost itself.
func (g *Group) reportedLoss(p *peer, rank int) error {
	if rank == g.rank || rank < 0 || rank >= len(g.members) || rank == p.rank {
		return p.lostError(ErrLeft)
	}
	return &PeerLostError{Rank: rank, Task: g.members[rank].Task, Err: errReported}
}

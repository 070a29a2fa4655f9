package collective

import (
	"fmt"
	"slices"
)

// target is the part of the vector that receives a peer's data. The data is added to the target in the scatter phase,
// and overwrites it in the gather phase.
type target struct {
	h    header // expected header, apart from offset and values
	span span   // the part that is still to be filled
	at   int    // header.offset expected in the next frame
}

// earlyChunk is data that arrived before this member expected it.
type earlyChunk struct {
	h header
	b []byte // the frame, in a buffer of frameLen bytes
}

// receiveInto makes s the target of the peer's next data, and consumes any data that has already arrived. h is the
// expected header.
func (g *Group) receiveInto(p *peer, h header, s span) error {
	if s.n == 0 {
		return nil
	}
	g.vectorMu.Lock()
	defer g.vectorMu.Unlock()
	p.targets = append(p.targets, target{h: h, span: s})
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

// read receives the peer's frames until the connection or the group ends. It closes the connection after keepAlive has
// sent the final frame. One read goroutine runs per peer.
func (g *Group) read(p *peer) {
	defer g.wg.Done()
	err := g.readFrames(p)
	if err != nil && !g.hasEnded() {
		g.fail(p.lostError(err))
	}
	<-p.stopped
	_ = p.conn.Close()
}

// readFrames handles frames until an error occurs, or returns nil after a bye. It never waits for Reduce to be called,
// so it detects a lost peer even while this member computes.
func (g *Group) readFrames(p *peer) error {
	b := make([]byte, frameLen)
	for {
		p.extendDeadline(p.conn.SetReadDeadline, g.timings.Stall)
		h, err := readFrame(p.conn, b)
		switch {
		case err != nil:
			return err
		case h.stage != g.stage || h.round != g.round || int(h.rank) != p.rank: // drop frames of another stage, round or rank
		case h.hasValues():
			if b, err = g.receiveData(p, h, b); err != nil {
				g.fail(err)
			}
		case g.handleControl(p, h):
			return nil
		}
	}
}

// receiveData applies the data in b to its target, or buffers it if there is no target yet. It returns a buffer for the
// next frame. Buffering is bounded: a peer needs this member's data to continue, so it can be at most one gather and
// one scatter ahead.
func (g *Group) receiveData(p *peer, h header, b []byte) ([]byte, error) {
	g.vectorMu.Lock()
	defer g.vectorMu.Unlock()
	switch {
	case g.hasEnded(): // Reduce may have returned, so the vector must not be modified
		return b, nil
	case len(p.targets) > 0:
		return b, g.fillTarget(p, &h, b)
	}
	p.earlyChunks = append(p.earlyChunks, earlyChunk{h, b})
	last := len(p.freeBufs) - 1
	if last < 0 {
		return make([]byte, frameLen), nil
	}
	b = p.freeBufs[last]
	p.freeBufs = p.freeBufs[:last]
	return b, nil
}

// fillTarget applies the frame b to the peer's first target. It returns an error that wraps ErrDiverged if the header
// does not match the target. The caller holds vectorMu.
func (g *Group) fillTarget(p *peer, h *header, b []byte) error {
	t := &p.targets[0]
	n := int(h.values)
	want := &t.h
	if h.kind != want.kind || h.call != want.call || h.epoch != want.epoch || h.step != want.step ||
		h.total != want.total || h.phase != want.phase || int(h.offset) != t.at || !t.span.canSkip(n) {
		return fmt.Errorf("%w: member %d is at epoch %d step %d (%d values), but this member is at epoch %d step %d (%d values)",
			ErrDiverged, p.rank, h.epoch, h.step, h.total, want.epoch, want.step, want.total)
	}
	if h.kind == kindSparse {
		unpackRows(t.span, n, b[headerLen:], h.phase == phaseScatter)
	} else {
		unpackValues(t.span.v[:n], b[headerLen:], h.wide)
	}
	t.span = t.span.skip(n)
	t.at += n
	if t.span.n == 0 {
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
	default: // a wake-up is already pending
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
	case kindHello, kindBeat, kindData, kindSparse, kindProbe, kindPing:
	}
	return false
}

// reportedLoss returns the error for an abort frame in which peer p names the lost rank. If the rank is p's own, this
// member's or out of range, p itself counts as lost.
func (g *Group) reportedLoss(p *peer, rank int) error {
	if rank == g.rank || rank < 0 || rank >= len(g.members) || rank == p.rank {
		return p.lostError(ErrLeft)
	}
	return &PeerLostError{Rank: rank, Task: g.members[rank].Task, Err: errReported}
}

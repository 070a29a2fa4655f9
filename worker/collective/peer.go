package collective

import (
	"cmp"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// peer is the connection to one other member.
type peer struct {
	rank      int
	task      string
	conn      net.Conn
	writing   chan struct{} // holds a token while a frame is written
	stopped   chan struct{} // closed when keepAlive has sent its last frame
	leftAfter atomic.Int64  // reductions that the peer completed before its bye, plus one; 0 while it is there

	// Guarded by Group.vectorMu. Either targets or earlyChunks is empty.
	targets     []target     // where the peer's next data goes: a scatter's first, then a gather's
	earlyChunks []earlyChunk // data that came before there was a target for it
	freeBufs    [][]byte     // buffers for reuse, of frameLen bytes

	mu     sync.Mutex // guards below, and the setting of deadlines
	ending bool
}

func newPeer(rank int, task string, conn net.Conn) *peer {
	return &peer{rank: rank, task: task, conn: conn, writing: make(chan struct{}, 1), stopped: make(chan struct{})}
}

// lostError returns the error that names this peer as lost.
func (p *peer) lostError(err error) error {
	return &PeerLostError{Rank: p.rank, Task: p.task, Err: err}
}

// extendDeadline moves the read or the write deadline, whichever set sets, to d from now. After
// setLastDeadline it does nothing.
func (p *peer) extendDeadline(set func(time.Time) error, d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.ending {
		_ = set(time.Now().Add(d)) // if it fails, so does the next read or write
	}
}

// setLastDeadline gives both directions another d, after which nothing extends them.
func (p *peer) setLastDeadline(d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ending = true
	_ = p.conn.SetDeadline(time.Now().Add(d)) // if it fails, the connection is closed already
}

// keepAlive sends heartbeats, so that a member that computes for long is not taken for dead, and
// the last frame when the group ends. It runs in a goroutine of its own for each peer.
func (g *Group) keepAlive(p *peer) {
	defer g.wg.Done()
	defer close(p.stopped)
	beat := time.NewTicker(g.timings.Stall / 5)
	defer beat.Stop()
	for {
		select {
		case <-g.failed:
			g.sendLast(p, header{kind: kindAbort, offset: uint32(g.lostRank())})
			return
		case <-g.closing:
			g.sendLast(p, header{kind: kindBye, call: g.completed.Load()})
			return
		case <-beat.C:
			err := g.sendEmpty(p, header{kind: kindBeat})
			if err != nil && p.leftAfter.Load() == 0 && !g.hasEnded() { // a peer that has sent a bye may close the connection
				g.fail(p.lostError(err))
			}
		}
	}
}

// sendEmpty sends a frame without payload. Only the group's own time limits bound it.
func (g *Group) sendEmpty(p *peer, h header) error {
	return g.send(p, g.seal(make([]byte, headerLen), h))
}

// seal completes the frame in b, and marks it as one of this member and round.
func (g *Group) seal(b []byte, h header) []byte {
	h.rank, h.stage, h.round = uint16(g.rank), g.stage, g.round
	return sealFrame(b, &h)
}

// send writes a frame. A peer that does not take all of it within Timings.Stall is lost. There is no
// second try: TLS ends with a write that was broken off. The end of the group breaks it off, see
// setLastDeadline.
func (g *Group) send(p *peer, frame []byte) error {
	p.writing <- struct{}{}
	defer func() { <-p.writing }()
	p.extendDeadline(p.conn.SetWriteDeadline, g.timings.Stall)
	if _, err := p.conn.Write(frame); err != nil {
		return cmp.Or(g.endError(), p.lostError(err))
	}
	return nil
}

// endWith ends the group when ctx does, until stop is called: a write may be waiting for its peer.
func (g *Group) endWith(ctx context.Context) (stop func() bool) {
	if ctx.Done() == nil {
		return func() bool { return true }
	}
	return context.AfterFunc(ctx, func() { g.fail(ctx.Err()) })
}

// sendLast sends a last frame and then closes the connection for writing, so that the peer reads
// the frame before the end of the stream. Errors do not matter: the end of the stream tells the
// peer enough.
func (g *Group) sendLast(p *peer, h header) {
	if g.sendEmpty(p, h) != nil {
		return
	}
	if half, ok := p.conn.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite()
	}
}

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
	writing   chan struct{} // semaphore held while writing a frame
	stopped   chan struct{} // closed when keepAlive has sent its last frame
	leftAfter atomic.Int64  // 0 until the peer leaves; then 1 + the number of reductions that it completed

	// These fields are guarded by Group.vectorMu. At most one of targets and earlyChunks is non-empty.
	targets     []target     // destinations for the peer's next data: scatter first, then gather
	earlyChunks []earlyChunk // data that arrived before its target was set
	freeBufs    [][]byte     // reusable buffers of frameLen bytes

	mu     sync.Mutex // guards ending, and the setting of deadlines
	ending bool
}

func newPeer(rank int, task string, conn net.Conn) *peer {
	return &peer{rank: rank, task: task, conn: conn, writing: make(chan struct{}, 1), stopped: make(chan struct{})}
}

// lostError returns the error that names this peer as lost.
func (p *peer) lostError(err error) error {
	return &PeerLostError{Rank: p.rank, Task: p.task, Err: err}
}

// extendDeadline moves a deadline to d from now. The callback is the connection's SetReadDeadline or SetWriteDeadline.
// It does nothing after setLastDeadline.
func (p *peer) extendDeadline(set func(time.Time) error, d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.ending {
		_ = set(time.Now().Add(d)) // if this fails, the next read or write fails too
	}
}

// setLastDeadline sets a final read and write deadline, d from now, which extendDeadline cannot extend.
func (p *peer) setLastDeadline(d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ending = true
	_ = p.conn.SetDeadline(time.Now().Add(d)) // fails only if the connection is already closed
}

// keepAlive sends heartbeats, so that a member that is busy computing is not considered dead. When the group ends, it
// sends the final frame. One keepAlive goroutine runs per peer.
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

// sendEmpty sends a frame without a payload. Only the group's timeouts limit how long it blocks.
func (g *Group) sendEmpty(p *peer, h header) error {
	return g.send(p, g.seal(make([]byte, headerLen), h))
}

// seal stamps h with this member's rank, stage and round, and completes the frame in b.
func (g *Group) seal(b []byte, h header) []byte {
	h.rank = uint16(g.rank)
	h.stage = g.stage
	h.round = g.round
	return sealFrame(b, &h)
}

// send writes a frame. A peer that does not read the whole frame within Timings.Stall is lost. The write is not
// retried, because a TLS connection is unusable after an interrupted write. When the group ends, setLastDeadline
// interrupts the write.
func (g *Group) send(p *peer, frame []byte) error {
	p.writing <- struct{}{}
	defer func() { <-p.writing }()
	p.extendDeadline(p.conn.SetWriteDeadline, g.timings.Stall)
	if _, err := p.conn.Write(frame); err != nil {
		return cmp.Or(g.endError(), p.lostError(err))
	}
	return nil
}

// endWith fails the group if ctx ends before stop is called. This unblocks a write that is waiting for its peer.
func (g *Group) endWith(ctx context.Context) (stop func() bool) {
	if ctx.Done() == nil {
		return func() bool { return true }
	}
	return context.AfterFunc(ctx, func() { g.fail(ctx.Err()) })
}

// sendLast sends the final frame and then half-closes the connection, so that the peer reads the frame before EOF.
// Errors are ignored, because the peer also detects the closed connection.
func (g *Group) sendLast(p *peer, h header) {
	if g.sendEmpty(p, h) != nil {
		return
	}
	if half, ok := p.conn.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite()
	}
}

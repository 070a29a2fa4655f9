package collective

import (
	"errors"
	"log/slog"
	"net"
	"sync"
	"time"
)

// Limits of a hub.
const (
	helloWait  = 5 * time.Second       // timeout for a new connection's hello
	maxWaiting = 512                   // maximum number of connections waiting for their round
	maxFences  = 4096                  // maximum number of entries in Hub.newestRound
	acceptWait = 50 * time.Millisecond // pause after a failed Accept
)

// Hub owns the worker's single listener for member connections, and routes each connection to the round named in its
// hello. A connection that arrives before this worker joins the round is held until then. A connection for a finished
// round is closed. The methods are safe for concurrent use.
type Hub struct {
	listener net.Listener
	maxWait  time.Duration // how long a connection may wait for its round
	log      *slog.Logger
	wg       sync.WaitGroup
	done     chan struct{}

	mu           sync.Mutex // guards the fields below
	closed       bool
	joining      map[memberKey]*joiningMember // members whose Join is under way
	newestRound  map[memberKey]uint64         // highest round that each member has joined; older rounds are rejected
	waiting      map[memberKey][]*waitingConn // connections for rounds that this worker has not joined yet
	waitingConns int                          // total number of connections in the waiting map
	pending      map[net.Conn]struct{}        // connections that no round has taken yet
}

// memberKey identifies a member on this worker. A worker may run several members.
type memberKey struct {
	stage uint64
	rank  int
}

// joiningMember is a member whose Join waits for connections from higher ranks.
type joiningMember struct {
	round    uint64
	incoming chan memberConn
}

// waitingConn is a connection that is waiting for this worker to join its round.
type waitingConn struct {
	round uint64
	from  int // rank of the member that dialled
	conn  net.Conn
	done  chan struct{} // closed when the connection has been handed over or closed
}

// NewHub accepts connections from the listener until Close, which closes the listener. A connection
// waits for its round for at most maxWait; 0 means half a minute.
func NewHub(l net.Listener, maxWait time.Duration, log *slog.Logger) *Hub {
	if maxWait <= 0 {
		maxWait = DefaultTimings().Join
	}
	h := &Hub{
		listener: l, maxWait: maxWait, log: log, done: make(chan struct{}),
		joining: map[memberKey]*joiningMember{}, newestRound: map[memberKey]uint64{}, waiting: map[memberKey][]*waitingConn{},
		pending: map[net.Conn]struct{}{},
	}
	h.wg.Go(h.acceptConns)
	return h
}

// Addr returns the listener's address.
func (h *Hub) Addr() net.Addr { return h.listener.Addr() }

// Close stops listening, and closes the connections that no round has taken. Existing groups keep their connections.
func (h *Hub) Close() error {
	h.mu.Lock()
	if h.closed {
		h.mu.Unlock()
		h.wg.Wait()
		return nil
	}
	h.closed = true
	close(h.done)
	for conn := range h.pending {
		closeConn(conn)
	}
	h.mu.Unlock()
	err := h.listener.Close()
	h.wg.Wait()
	return err
}

// acceptConns accepts connections until the hub is closed, each served by a goroutine of its own.
func (h *Hub) acceptConns() {
	for {
		conn, err := h.listener.Accept()
		if errors.Is(err, net.ErrClosed) || h.isClosed() {
			closeConn(conn)
			return
		}
		if err != nil {
			h.log.Warn("member listener failed", "error", err)
			select {
			case <-time.After(acceptWait):
			case <-h.done:
			}
			continue
		}
		h.mu.Lock()
		if h.closed {
			closeConn(conn)
		} else {
			h.pending[conn] = struct{}{}
			h.wg.Go(func() { h.serveConn(conn) })
		}
		h.mu.Unlock()
	}
}

func (h *Hub) isClosed() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.closed
}

// serveConn reads a connection's hello, and holds the connection until its round takes it or
// maxWait has passed. It responds to a probe or a ping itself.
func (h *Hub) serveConn(conn net.Conn) {
	_ = conn.SetReadDeadline(time.Now().Add(helloWait)) // if this fails, the read fails too
	hello, err := readFrame(conn, make([]byte, frameLen))
	_ = conn.SetReadDeadline(time.Time{})
	if err == nil && hello.kind == kindProbe {
		serveProbe(conn)
	}
	if err == nil && hello.kind == kindPing {
		servePing(conn)
	}
	if err != nil || hello.kind != kindHello {
		h.closePending(conn)
		return
	}
	v := &waitingConn{round: hello.round, from: int(hello.rank), conn: conn, done: make(chan struct{})}
	key := memberKey{hello.stage, int(hello.offset)}
	if !h.admit(key, v) {
		h.closePending(conn)
		return
	}
	t := time.NewTimer(h.maxWait)
	defer t.Stop()
	select {
	case <-v.done:
	case <-t.C:
		h.expire(key, v)
	case <-h.done:
	}
}

// closePending closes a connection that no round has taken.
func (h *Hub) closePending(conn net.Conn) {
	h.mu.Lock()
	delete(h.pending, conn)
	h.mu.Unlock()
	closeConn(conn)
}

// admit hands a connection to the member that expects it, or queues it until that member joins the round. It returns
// false if the round is over or too many connections are waiting.
func (h *Hub) admit(key memberKey, v *waitingConn) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	t := h.joining[key]
	switch {
	case h.closed || v.round < h.newestRound[key]:
		return false
	case t != nil && t.round == v.round:
		return h.handOver(t, v)
	case v.round == h.newestRound[key] || h.waitingConns >= maxWaiting: // Join has already returned, or the queue is full
		return false
	}
	h.waiting[key] = append(h.waiting[key], v)
	h.waitingConns++
	return true
}

// handOver passes a connection to the Join that expects it. It returns false if that Join's queue is full. The caller
// holds mu.
func (h *Hub) handOver(t *joiningMember, v *waitingConn) bool {
	select {
	case t.incoming <- memberConn{rank: v.from, conn: v.conn}:
		delete(h.pending, v.conn)
		close(v.done)
		return true
	default:
		return false
	}
}

// expire closes a connection whose round was not joined within maxWait.
func (h *Hub) expire(key memberKey, v *waitingConn) {
	h.mu.Lock()
	list := h.waiting[key]
	remaining := make([]*waitingConn, 0, len(list))
	for _, w := range list {
		if w != v {
			remaining = append(remaining, w)
		}
	}
	found := len(remaining) < len(list)
	h.waitingConns -= len(list) - len(remaining)
	h.waiting[key] = remaining
	if len(remaining) == 0 {
		delete(h.waiting, key)
	}
	h.mu.Unlock()
	if found {
		h.closePending(v.conn)
	}
}

// expectRound returns a channel that delivers the connections of higher-ranked members for a round. The caller must
// call release when done, which closes any connections left in the channel. The error is ErrClosed, or ErrStale if this
// round or a newer round was already joined.
func (h *Hub) expectRound(key memberKey, round uint64) (incoming <-chan memberConn, release func(), err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return nil, nil, ErrClosed
	}
	if round <= h.newestRound[key] {
		return nil, nil, ErrStale
	}
	h.rememberRound(key, round)
	t := &joiningMember{round: round, incoming: make(chan memberConn, maxWaiting)}
	h.joining[key] = t
	early := h.waiting[key]
	delete(h.waiting, key)
	for _, v := range early {
		if v.round > round { // keep it for a later round
			h.waiting[key] = append(h.waiting[key], v)
			continue
		}
		h.waitingConns--
		if v.round < round || !h.handOver(t, v) {
			delete(h.pending, v.conn)
			close(v.done)
			closeConn(v.conn)
		}
	}
	return t.incoming, func() { h.stopExpecting(key, t) }, nil
}

// rememberRound stores a member's newest round, so that connections for older rounds are rejected. If the map already
// has maxFences entries, it evicts one. Late connections for an evicted member time out instead of being rejected
// immediately. The caller holds mu.
func (h *Hub) rememberRound(key memberKey, round uint64) {
	if len(h.newestRound) >= maxFences {
		for k := range h.newestRound {
			if h.joining[k] == nil {
				delete(h.newestRound, k)
				break
			}
		}
	}
	h.newestRound[key] = round
}

// stopExpecting undoes expectRound, and closes the connections that Join did not take.
func (h *Hub) stopExpecting(key memberKey, t *joiningMember) {
	h.mu.Lock()
	if h.joining[key] == t {
		delete(h.joining, key)
	}
	h.mu.Unlock()
	for {
		select {
		case a := <-t.incoming:
			closeConn(a.conn)
		default:
			return
		}
	}
}

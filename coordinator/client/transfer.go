package client

import (
	"context"
	"net"
	"net/http/httptrace"
	"sync"
	"syscall"
)

// bulkBytes is the progress from which a transfer may congest a slow line.
const bulkBytes = 32 << 10

// transfer measures the progress of one request. It is safe for concurrent use.
//
// Writes do not count as progress. The kernel's send buffer accepts megabytes from the client even if the peer is dead,
// and on a slow line it drains long after the last write. Only the peer's acknowledgements show that bytes have moved.
type transfer struct {
	socketBytes func(net.Conn) uint64

	mu      sync.Mutex // guards the fields below
	counted uint64     // completed handshakes and bytes read from the response body
	conn    net.Conn   // nil until the request has a connection
	earlier uint64     // bytes that earlier requests moved on conn
	moved   uint64     // bytes that this request has moved on conn, as last measured
}

// trace returns a context with which the HTTP transport reports the request's connection to t.
func (t *transfer) trace(ctx context.Context) context.Context {
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		ConnectDone: func(_, _ string, err error) {
			if err == nil {
				t.add(1)
			}
		},
		GotConn: func(info httptrace.GotConnInfo) { t.setConn(info.Conn) },
	})
}

func (t *transfer) setConn(conn net.Conn) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.counted++
	t.conn = conn
	t.earlier = t.socketBytes(conn)
}

func (t *transfer) add(n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.counted += uint64(n) //nolint:gosec // a count is not negative
}

// progress returns a number that grows whenever the request's bytes move in either direction.
func (t *transfer) progress() uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.conn != nil {
		total := max(t.socketBytes(t.conn), t.earlier) // a closed socket reports 0
		t.moved = max(t.moved, total-t.earlier)
	}
	return t.counted + t.moved
}

func (t *transfer) isBulk() bool { return t.progress() >= bulkBytes }

// socketBytes returns how many bytes a TCP connection has received, plus how many its peer has acknowledged. It
// returns 0 if the kernel does not tell.
func socketBytes(conn net.Conn) (total uint64) {
	if wrapper, ok := conn.(interface{ NetConn() net.Conn }); ok {
		return socketBytes(wrapper.NetConn())
	}
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return 0
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return 0
	}
	_ = raw.Control(func(fd uintptr) { total = tcpBytes(int(fd)) }) // fails only if the socket is closed
	return total
}

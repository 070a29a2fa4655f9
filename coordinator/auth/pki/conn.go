package pki

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"cohort/coordinator/wire"
)

// DialFunc connects to an address, as net.Dialer.DialContext does.
type DialFunc func(ctx context.Context, network, addr string) (net.Conn, error)

// Dialer returns a function that connects over TLS to nodes with the given roles.
//
// If plain is true, as it is while a cluster migrates to TLS, the function also connects to nodes without TLS. It tries
// TLS first and briefly remembers the addresses that lack it. It never falls back to plaintext for a node that has used
// TLS before, because a node that aborts a handshake while shutting down may accept only TLS after its restart.
func (c *Credentials) Dialer(dial DialFunc, plain bool, peers ...wire.Role) DialFunc {
	config := c.Client(peers...)
	withoutTLS := &recentSet{}
	withTLS := &sync.Map{}
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil || (plain && (c.currentIdentity() == nil || withoutTLS.has(addr))) {
			return conn, err
		}
		secure := tls.Client(conn, config)
		err = secure.HandshakeContext(ctx)
		if err == nil {
			withTLS.Store(addr, true)
			return secure, nil
		}
		conn.Close() //nolint:errcheck // the handshake error is the relevant one
		if _, known := withTLS.Load(addr); !plain || known || errors.Is(err, errForeignNode) || ctx.Err() != nil {
			return nil, err
		}
		if !isAlert(err) {
			withoutTLS.add(addr)
		}
		return dial(ctx, network, addr)
	}
}

// isAlert reports whether the peer ended the handshake with a TLS alert. Such a peer supports TLS but has no
// certificate yet.
func isAlert(err error) bool {
	alert, ok := errors.AsType[*net.OpError](err)
	return ok && alert.Op == "remote error"
}

// recentSet is a set of addresses whose entries expire after rememberFor.
type recentSet struct{ added sync.Map }

const rememberFor = 10 * time.Second

func (s *recentSet) add(addr string) { s.added.Store(addr, time.Now()) }

func (s *recentSet) has(addr string) bool {
	at, ok := s.added.Load(addr)
	if !ok {
		return false
	}
	t, _ := at.(time.Time)
	return time.Since(t) < rememberFor
}

// Listen returns a TLS listener. If plain is true, as it is while a cluster migrates to TLS, the listener also accepts
// plaintext connections.
func Listen(l net.Listener, config *tls.Config, plain bool) net.Listener {
	if !plain {
		return tls.NewListener(l, config)
	}
	s := &sniffingListener{Listener: l, config: config, conns: make(chan net.Conn), closed: make(chan struct{})}
	go s.run()
	return s
}

// sniffingListener detects TLS from the first bytes that a client sends. A silent connection does not block other
// connections.
type sniffingListener struct {
	net.Listener
	config *tls.Config
	conns  chan net.Conn
	closed chan struct{} // closed after the inner listener's Accept has failed and err is set
	err    error
}

// firstBytesTimeout bounds the wait for a client's first bytes. Waiting is safe, because the client sends first in
// every protocol that nodes use.
const firstBytesTimeout = 10 * time.Second

func (s *sniffingListener) run() {
	defer close(s.closed)
	for {
		conn, err := s.Listener.Accept()
		if err != nil {
			s.err = err
			return
		}
		go s.sniff(conn)
	}
}

func (s *sniffingListener) sniff(conn net.Conn) {
	first := make([]byte, 3)
	_ = conn.SetReadDeadline(time.Now().Add(firstBytesTimeout)) // the error is ignored, because ReadFull reports a broken connection
	if _, err := io.ReadFull(conn, first); err != nil {
		conn.Close() //nolint:errcheck // nothing was written
		return
	}
	_ = conn.SetReadDeadline(time.Time{})
	var ready net.Conn = &peekedConn{Conn: conn, first: first}
	if first[0] == 0x16 && first[1] == 3 { // a handshake record of TLS 1.x
		ready = tls.Server(ready, s.config)
	}
	select {
	case s.conns <- ready:
	case <-s.closed:
		conn.Close() //nolint:errcheck // the listener is closed
	}
}

// Accept implements net.Listener.
func (s *sniffingListener) Accept() (net.Conn, error) {
	select {
	case conn := <-s.conns:
		return conn, nil
	case <-s.closed:
		return nil, s.err
	}
}

// peekedConn is a connection whose first bytes have already been read.
type peekedConn struct {
	net.Conn
	first []byte // peeked bytes that Read has not returned yet
}

// NetConn returns the underlying connection, as tls.Conn does.
func (c *peekedConn) NetConn() net.Conn { return c.Conn }

// Read implements net.Conn.
func (c *peekedConn) Read(p []byte) (int, error) {
	if len(c.first) == 0 || len(p) == 0 {
		return c.Conn.Read(p)
	}
	n := copy(p, c.first)
	c.first = c.first[n:]
	return n, nil
}

package simnet

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
)

// Dial connects to the listener at addr, IP:PORT. It blocks until the listener accepts the stream.
func (h *Host) Dial(ctx context.Context, _, addr string) (net.Conn, error) {
	l, to, err := h.findListener(ctx, addr)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "sim", Err: fmt.Errorf("%s to %s: %w", h.Name, addr, err)}
	}
	s, dialled, accepted := h.net.open(h, to, addr)
	select {
	case l.conns <- accepted:
		return dialled, nil
	case <-l.done:
		err = &net.OpError{Op: "dial", Net: "sim", Err: ErrUnreachable}
	case <-s.broken:
		err = &net.OpError{Op: "dial", Net: "sim", Err: ErrReset}
	case <-ctx.Done():
		err = ctx.Err()
	}
	return nil, errors.Join(err, dialled.Close(), accepted.Close())
}

// findListener returns the listener at addr and its host. It blocks while the link is muted, like a TCP client whose
// SYN was lost.
func (h *Host) findListener(ctx context.Context, addr string) (*listener, *Host, error) {
	ip, _, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, nil, err
	}
	for {
		h.net.mu.Lock()
		l := h.net.listeners[addr]
		to := h.net.byIP[ip]
		healed := h.net.healed
		state := linkOpen
		if to != nil {
			state = h.net.links[sortedPair(h.Name, to.Name)]
		}
		h.net.mu.Unlock()
		switch {
		case state == linkMuted:
		case l == nil || to == nil || state == linkCut:
			return nil, nil, ErrUnreachable
		default:
			return l, to, nil
		}
		select {
		case <-healed:
		case <-ctx.Done():
			return nil, nil, ctx.Err()
		}
	}
}

type listener struct {
	net   *Network
	addr  string
	conns chan net.Conn
	once  sync.Once
	done  chan struct{}
}

// Accept waits for the next stream.
func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.done:
		return nil, &net.OpError{Op: "accept", Net: "sim", Err: net.ErrClosed}
	}
}

// Close makes the listener refuse new streams. Existing streams stay open.
func (l *listener) Close() error {
	l.once.Do(func() {
		l.net.mu.Lock()
		if l.net.listeners[l.addr] == l {
			delete(l.net.listeners, l.addr)
		}
		l.net.mu.Unlock()
		close(l.done)
	})
	return nil
}

// Addr returns the address of the listener.
func (l *listener) Addr() net.Addr { return addr(l.addr) }

type addr string

func (a addr) Network() string { return "sim" }
func (a addr) String() string  { return string(a) }

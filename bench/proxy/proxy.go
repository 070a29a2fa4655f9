// Package proxy is a TCP proxy that injects network faults between the nodes of a cluster on one
// machine. It can cut, stall or delay the connections between any two nodes at any time, and does
// not require root.
package proxy

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"
)

// dialTimeout is the timeout for a proxy's connection to its target node.
const dialTimeout = 2 * time.Second

// Caller returns the name of the node that connects from the given remote address.
type Caller func(from net.Addr) string

// Network holds a cluster's proxies and the links between its nodes. By default, a link adds no delay and has no
// bandwidth limit.
type Network struct {
	ctx    context.Context //nolint:containedctx // canceled by Close; connections outlive any single call
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu        sync.Mutex // guards the fields below
	listeners []net.Listener
	links     map[[2]string]*link
	senders   map[string]*sender
}

// New returns a network without proxies.
func New() *Network {
	ctx, cancel := context.WithCancel(context.Background())
	return &Network{ctx: ctx, cancel: cancel, links: map[[2]string]*link{}, senders: map[string]*sender{}}
}

// Serve starts a proxy on l for the node that listens at target, which is HOST:PORT. Each connection is subject to the
// conditions of the links between the node and its caller. Close closes l.
func (n *Network) Serve(l net.Listener, node, target string, caller Caller) {
	n.mu.Lock()
	n.listeners = append(n.listeners, l)
	n.mu.Unlock()
	n.wg.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return // the listener is closed
			}
			n.wg.Go(func() { n.forward(conn, caller(conn.RemoteAddr()), node, target) })
		}
	})
}

// Set sets the condition of the link between two nodes in both directions.
func (n *Network) Set(a, b string, c Condition) {
	n.SetOneWay(a, b, c)
	n.SetOneWay(b, a, c)
}

// SetOneWay sets the condition for the bytes that one node sends to another, regardless of which node opened the
// connection.
func (n *Network) SetOneWay(from, to string, c Condition) { n.link(from, to).set(c) }

// SetRate limits a node's total outgoing bandwidth to rate bytes per second. 0 means unlimited.
func (n *Network) SetRate(node string, rate int) { n.sender(node).set(rate) }

// Carried returns the number of bytes that one node has sent to another so far.
func (n *Network) Carried(from, to string) int64 { return n.link(from, to).carried.Load() }

// Close stops all proxies, closes all connections, and waits for their goroutines.
func (n *Network) Close() error {
	n.cancel()
	n.mu.Lock()
	var faults []error
	for _, l := range n.listeners {
		faults = append(faults, l.Close())
	}
	n.listeners = nil
	n.mu.Unlock()
	n.wg.Wait()
	return errors.Join(faults...)
}

func (n *Network) link(from, to string) *link {
	n.mu.Lock()
	defer n.mu.Unlock()
	key := [2]string{from, to}
	if n.links[key] == nil {
		n.links[key] = newLink()
	}
	return n.links[key]
}

func (n *Network) sender(node string) *sender {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.senders[node] == nil {
		n.senders[node] = &sender{}
	}
	return n.senders[node]
}

// forward forwards a caller's connection to the target node. It returns when both sides have closed, one side fails, or
// the link is reset.
func (n *Network) forward(from net.Conn, caller, node, target string) {
	there := n.link(caller, node)
	back := n.link(node, caller)
	defer from.Close() //nolint:errcheck // the connection is finished
	ctx, cancel := context.WithCancel(n.ctx)
	defer cancel()
	leaveThere, open := there.register(cancel)
	defer leaveThere()
	leaveBack, openBack := back.register(cancel)
	defer leaveBack()
	if !open || !openBack {
		resetConnection(from)
		return
	}
	to, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", target)
	if err != nil {
		resetConnection(from)
		return
	}
	defer to.Close() //nolint:errcheck // the connection is finished
	stop := context.AfterFunc(ctx, func() { resetConnection(from); resetConnection(to) })
	defer stop()
	var ends sync.WaitGroup
	for _, w := range []*forwarder{newForwarder(from, to, there, n.sender(caller)), newForwarder(to, from, back, n.sender(node))} {
		for _, part := range []func(context.Context) error{w.read, w.write} {
			ends.Go(func() {
				if part(ctx) != nil {
					cancel()
				}
			})
		}
	}
	ends.Wait()
}

// resetConnection closes a connection with a TCP reset, so that the other end notices immediately.
func resetConnection(c net.Conn) {
	if t, ok := c.(interface{ SetLinger(sec int) error }); ok {
		_ = t.SetLinger(0) // fails only if the connection is already closed
	}
	_ = c.Close()
}

// Package simnet implements an in-memory network for simulation tests. It provides listeners and
// dialers for HTTP and for connections between training workers, and transports for Raft and
// memberlist. It can inject delays, packet loss and partitions, with randomness derived from a
// seed. It blocks only on channels, so it works in a testing/synctest bubble.
package simnet

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
	"time"
)

// Errors of the network.
var (
	// ErrUnreachable means that there is no listener at an address, or that the hosts are cut off
	// from each other.
	ErrUnreachable = errors.New("simnet: unreachable")
	// ErrReset means that a stream was broken by a cut or closed by the other end.
	ErrReset = errors.New("simnet: connection reset")
	// ErrLost means that a Raft message got no response in time.
	ErrLost = errors.New("simnet: no response")
)

// link is the state of the connection between two hosts.
type link uint8

const (
	linkOpen  link = iota
	linkCut        // streams break and new ones are refused, as when a process is killed
	linkMuted      // messages are lost without an error, as when a cable is pulled
)

// Network connects hosts. Its methods may be called from any goroutine.
type Network struct {
	mu                 sync.Mutex // guards the fields below; acquired before a stream's lock
	rng                *rand.Rand
	hosts              map[string]*Host
	byIP               map[string]*Host
	listeners          map[string]*listener // by IP:port
	links              map[[2]string]link   // state of each link that is cut or muted, keyed by sortedPair
	streams            map[*stream]bool
	lossRate           float64       // see Drop
	minDelay, maxDelay time.Duration // range of a message's delay
	healed             chan struct{} // closed at the next Heal
}

// New returns a network without faults. seed determines the random faults that are added later.
func New(seed uint64) *Network {
	return &Network{
		rng: rand.New(rand.NewPCG(seed, 0)), hosts: map[string]*Host{}, byIP: map[string]*Host{},
		listeners: map[string]*listener{}, links: map[[2]string]link{}, streams: map[*stream]bool{},
		healed: make(chan struct{}),
	}
}

// Host is one machine of the network.
type Host struct {
	net       *Network
	Name, IP  string
	port      int            // the last port that Listen chose automatically
	dialled   int            // number of streams that the host has opened
	raft      *raftTransport // nil unless the transport is open
	datagrams chan packet    // queue of the host's memberlist; nil until Gossip is called
}

// Host returns the host with the given name, and creates it on first use.
func (n *Network) Host(name string) *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	h := n.hosts[name]
	if h == nil {
		h = &Host{net: n, Name: name, IP: fmt.Sprintf("10.0.%d.%d", len(n.hosts)/250, len(n.hosts)%250+1), port: 1000}
		n.hosts[name] = h
		n.byIP[h.IP] = h
	}
	return h
}

// sortedPair returns the key of the link between two hosts, which has no direction.
func sortedPair(a, b string) [2]string {
	if a > b {
		a, b = b, a
	}
	return [2]string{a, b}
}

// Cut disconnects two hosts: the streams between them break, and new ones are refused.
func (n *Network) Cut(a, b string) { n.setLink(a, b, linkCut) }

// Mute disconnects two hosts silently: streams between them hang until Heal, and then continue.
func (n *Network) Mute(a, b string) { n.setLink(a, b, linkMuted) }

func (n *Network) setLink(a, b string, to link) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.links[sortedPair(a, b)] = to
	for s := range n.streams {
		if s.between(a, b) && to == linkCut {
			s.reset()
			delete(n.streams, s)
		}
	}
}

// Isolate cuts a host from all others.
func (n *Network) Isolate(name string) { n.forEachOther(name, n.Cut) }

// Silence mutes the links between a host and all others.
func (n *Network) Silence(name string) { n.forEachOther(name, n.Mute) }

// forEachOther calls disconnect for the named host and every other host.
func (n *Network) forEachOther(name string, disconnect func(a, b string)) {
	n.mu.Lock()
	var others []string
	for h := range n.hosts {
		if h != name {
			others = append(others, h)
		}
	}
	n.mu.Unlock()
	for _, other := range others {
		disconnect(name, other)
	}
}

// Heal undoes all cuts and mutes of a host.
func (n *Network) Heal(name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for p := range n.links {
		if p[0] == name || p[1] == name {
			delete(n.links, p)
		}
	}
	close(n.healed)
	n.healed = make(chan struct{})
	for s := range n.streams {
		s.wakeAll()
	}
}

// Drop makes the network lose a fraction of the datagrams and Raft messages, from 0 to 1.
func (n *Network) Drop(share float64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.lossRate = share
}

// Delay makes each message take a random time between minDelay and maxDelay.
func (n *Network) Delay(minDelay, maxDelay time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.minDelay = minDelay
	n.maxDelay = max(minDelay, maxDelay)
}

// drawDelivery randomly chooses a message's delay and whether it is lost. It also returns the state of the link. A
// message is always lost if the link is not open.
func (n *Network) drawDelivery(from, to string) (delay time.Duration, state link, lost bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	state = n.links[sortedPair(from, to)]
	lost = state != linkOpen || (n.lossRate > 0 && n.rng.Float64() < n.lossRate)
	return n.delay(), state, lost
}

// delay returns a random message delay. The caller must hold mu.
func (n *Network) delay() time.Duration {
	if n.maxDelay == 0 {
		return 0
	}
	return n.minDelay + time.Duration(n.rng.Int64N(int64(n.maxDelay-n.minDelay)+1))
}

// muted reports whether the link between two hosts is muted.
func (n *Network) muted(a, b string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.links[sortedPair(a, b)] == linkMuted
}

// Listen opens a listener on a port of the host. Port 0 selects a free port.
func (h *Host) Listen(port int) net.Listener {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	if port == 0 {
		h.port++
		port = h.port
	}
	l := &listener{
		net: h.net, addr: net.JoinHostPort(h.IP, strconv.Itoa(port)),
		conns: make(chan net.Conn), done: make(chan struct{}),
	}
	h.net.listeners[l.addr] = l
	return l
}

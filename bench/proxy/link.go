package proxy

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// Cut describes whether and how a link is interrupted.
type Cut int

// The states of a link. Whole means that it is not interrupted.
const (
	Whole  Cut = iota
	Silent     // bytes are held until the link is restored, as behind a dead switch
	Reset      // connections are reset and new ones refused, as by a firewall
)

// Condition is the simulated state of a link.
type Condition struct {
	Cut   Cut
	Delay time.Duration // one-way delay
	Rate  int           // bytes per second, shared by the link's connections; 0 means unlimited
}

// link is the one-way path from one node to another.
type link struct {
	carried   atomic.Int64 // number of bytes forwarded
	bandwidth sender       // enforces Condition.Rate

	mu      sync.Mutex // guards the fields below
	is      Condition
	changed chan struct{} // closed and replaced whenever the condition changes
	open    map[int]context.CancelFunc
	entered int
}

func newLink() *link {
	return &link{changed: make(chan struct{}), open: map[int]context.CancelFunc{}}
}

func (l *link) set(c Condition) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.is = c
	l.bandwidth.set(c.Rate)
	close(l.changed)
	l.changed = make(chan struct{})
	if c.Cut == Reset {
		for _, end := range l.open {
			end()
		}
	}
}

// register registers a connection with the link. If the link is later reset, it calls the connection's cancel function.
// The boolean result is false if the link currently refuses connections.
func (l *link) register(end context.CancelFunc) (leave func(), open bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entered++
	id := l.entered
	l.open[id] = end
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.open, id)
	}, l.is.Cut != Reset
}

func (l *link) now() (Condition, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.is, l.changed
}

// awaitDelivery blocks until bytes that were sent at the given time arrive at the other end.
func (l *link) awaitDelivery(ctx context.Context, sent time.Time) error {
	for {
		is, changed := l.now()
		wait := time.Until(sent.Add(is.Delay))
		if is.Cut == Whole && wait <= 0 {
			return ctx.Err()
		}
		var due <-chan time.Time // stays nil while the link is cut
		if is.Cut == Whole {
			due = time.After(wait)
		}
		select {
		case <-due:
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// sender is the outgoing bandwidth of a node or a link, which all of its connections share.
type sender struct {
	mu   sync.Mutex // guards the fields below
	rate int        // bytes per second; 0 means unlimited
	free time.Time  // when the transmission of all queued bytes will end
}

func (s *sender) set(rate int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rate = rate
}

// send queues n bytes and returns the time at which the last of them will have been transmitted.
func (s *sender) send(now time.Time, n int) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.rate == 0 {
		return now
	}
	if s.free.Before(now) {
		s.free = now
	}
	s.free = s.free.Add(time.Duration(float64(n) / float64(s.rate) * float64(time.Second)))
	return s.free
}

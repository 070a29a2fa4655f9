package proxy

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// Cut says whether a link carries anything.
type Cut int

// The ways of a link to be cut.
const (
	Whole  Cut = iota
	Silent     // bytes wait until the link is whole again, as behind a dead switch
	Reset      // connections are reset and new ones refused, as by a firewall
)

// Condition is what a link is like.
type Condition struct {
	Cut   Cut
	Delay time.Duration // one way
}

// link carries what one node sends to another.
type link struct {
	carried atomic.Int64 // bytes

	mu      sync.Mutex // guards below
	is      Condition
	changed chan struct{} // closed and made anew by each change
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
	close(l.changed)
	l.changed = make(chan struct{})
	if c.Cut == Reset {
		for _, end := range l.open {
			end()
		}
	}
}

// enter adds a connection, which a reset ends; open is false when the link takes
// none now.
func (l *link) enter(end context.CancelFunc) (leave func(), open bool) {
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

// pass waits until bytes that were sent at that time come out at the far end.
func (l *link) pass(ctx context.Context, sent time.Time) error {
	for {
		is, changed := l.now()
		wait := time.Until(sent.Add(is.Delay))
		if is.Cut == Whole && wait <= 0 {
			return ctx.Err()
		}
		var due <-chan time.Time // never, behind a silent link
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

// sender is a node's way out, which all of its connections share.
type sender struct {
	mu   sync.Mutex // guards below
	rate int        // bytes a second; 0: no bound
	free time.Time  // when all that was sent so far has left
}

func (s *sender) set(rate int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rate = rate
}

// send queues n bytes behind those that have not left yet, and answers when the last
// will.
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

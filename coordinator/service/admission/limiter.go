package admission

import (
	"container/list"
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// None of these constants depends on the speed of the machine, because the limiter uses the measured throughput to
// convert the durations to numbers of requests.
const (
	window        = 200 * time.Millisecond // interval at which the throughput is measured
	targetLatency = 100 * time.Millisecond // the concurrency limit is the number of requests that complete in this time
	slotLifetime  = 5 * time.Second        // a request that runs longer, such as a slow upload, is parked: it continues without its slot

	// A window ends early, after shortWindow, if the backlog has grown by steepGrowth requests. Fast growth must be
	// detected soon, because clients open a connection for each waiting request, and those connections make every later
	// request more expensive.
	shortWindow = 40 * time.Millisecond
	steepGrowth = 32

	// Overload begins when the backlog has grown in growingWindows consecutive windows, is longer than toleratedBurst
	// requests, and would take longer than toleratedDelay to serve. It ends when no request was rejected for calmTime.
	growingWindows = 3
	toleratedBurst = 256
	toleratedDelay = 400 * time.Millisecond
	calmTime       = 2 * time.Second

	maxQueue  = 2048             // maximum number of waiting requests
	maxParked = 2048             // maximum number of running requests without a slot
	maxWait   = 10 * time.Second // maximum time in the queue
)

// limiter is the concurrency limit and the FIFO queue of one class.
type limiter struct {
	minLimit   int
	patient    bool          // if true, the queue is not shortened during overload
	handshakes *atomic.Int64 // number of connections that are waiting for their TLS handshake; they count toward the backlog

	mu         sync.Mutex // guards the fields below, and those of slots and waiters
	limit      int
	running    int // requests that hold a slot
	parked     int
	queue      list.List // of *waiter, oldest first
	overloaded bool
	lastShed   time.Time

	windowStart time.Time
	completed   int // requests completed in this window
	backlog     int // backlog at the start of this window
	growing     int // consecutive windows in which the backlog grew
}

// waiter is a request in the queue.
type waiter struct {
	element  *list.Element // nil after the waiter has left the queue
	admitted chan bool     // receives one value when the waiter leaves the queue
}

func newLimiter(minLimit int, handshakes *atomic.Int64) *limiter {
	return &limiter{minLimit: minLimit, limit: minLimit, handshakes: handshakes, windowStart: time.Now()}
}

// acquire blocks until the request has a slot.
func (l *limiter) acquire(ctx context.Context) error {
	w, err := l.enter()
	if w == nil {
		return err
	}
	admitted := l.await(ctx, w)
	switch {
	case admitted && hasClientGone(ctx):
		l.mu.Lock()
		defer l.mu.Unlock()
		l.running--
		l.dispatch()
		return context.Canceled
	case admitted:
		return nil
	case ctx.Err() != nil:
		return context.Canceled
	}
	return ErrOverloaded
}

// enter takes a free slot, rejects the request, or returns its place in the queue.
func (l *limiter) enter() (*waiter, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	l.measure(now)
	if l.running < l.limit {
		l.running++
		return nil, nil
	}
	if l.queue.Len() >= maxQueue && !l.overloaded {
		l.beginOverload(now)
	}
	if l.overloaded && l.queue.Len() >= l.shortQueue() {
		l.lastShed = now
		return nil, ErrOverloaded
	}
	w := &waiter{admitted: make(chan bool, 1)}
	w.element = l.queue.PushBack(w)
	return w, nil
}

// await blocks until a waiter has left the queue, and reports whether it has a slot.
func (l *limiter) await(ctx context.Context, w *waiter) bool {
	timeout := time.NewTimer(maxWait)
	defer timeout.Stop()
	select {
	case admitted := <-w.admitted:
		return admitted
	case <-ctx.Done():
	case <-timeout.C:
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if w.element != nil {
		l.dequeue(w, false)
	}
	return <-w.admitted
}

func (l *limiter) state() (queued, limit int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.queue.Len(), l.limit
}

func (l *limiter) isOverloaded() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.overloaded
}

// shortQueue returns the maximum queue length during overload, which is just enough to keep the slots busy.
func (l *limiter) shortQueue() int {
	if l.patient {
		return maxQueue
	}
	return min(l.limit/2, maxQueue)
}

func (l *limiter) dequeue(w *waiter, admitted bool) {
	l.queue.Remove(w.element)
	w.element = nil
	w.admitted <- admitted
}

// dispatch gives the free slots to the oldest waiters.
func (l *limiter) dispatch() {
	for l.running < l.limit && l.queue.Len() > 0 {
		w, _ := l.queue.Front().Value.(*waiter)
		l.running++
		l.dequeue(w, true)
	}
}

// measure starts a new window if the current window is over. It then adapts the limit and decides whether the class is
// overloaded.
func (l *limiter) measure(now time.Time) {
	elapsed := now.Sub(l.windowStart)
	backlog := l.queue.Len()
	if backlog > 0 {
		backlog += int(l.handshakes.Load())
	}
	isSteep := elapsed >= shortWindow && l.completed > 0 && backlog >= l.backlog+steepGrowth
	if elapsed < window && !isSteep {
		return
	}
	completedIn := func(d time.Duration) int { return int(time.Duration(l.completed) * d / elapsed) }
	switch {
	case backlog <= l.backlog+l.completed/10: // growth of up to 10% of the throughput counts as noise
		l.growing = 0
	case l.completed > 0: // a window without progress is a stall, which says nothing about capacity
		l.growing++
	}
	l.limit = max(l.minLimit, (l.limit+completedIn(targetLatency))/2) // Little's law, smoothed
	if l.overloaded {
		l.overloaded = now.Sub(l.lastShed) < calmTime
	} else if l.growing >= growingWindows && backlog > max(toleratedBurst, completedIn(toleratedDelay)) {
		l.beginOverload(now)
	}
	l.windowStart = now
	l.completed = 0
	l.backlog = backlog
	l.dispatch()
}

// beginOverload shortens the queue. It rejects the oldest waiters, whose clients are the most likely to give up.
func (l *limiter) beginOverload(now time.Time) {
	l.overloaded = true
	l.lastShed = now
	for l.queue.Len() > l.shortQueue() {
		w, _ := l.queue.Front().Value.(*waiter)
		l.dequeue(w, false)
	}
}

// slot is an admitted request's permission to run. It counts toward the concurrency limit until it is parked or
// released.
type slot struct {
	limiter          *limiter
	parked, released bool
}

// park frees the slot while its request continues, unless too many requests are parked.
func (s *slot) park() {
	l := s.limiter
	l.mu.Lock()
	defer l.mu.Unlock()
	if s.parked || s.released || l.parked >= maxParked {
		return
	}
	s.parked = true
	l.parked++
	l.running--
	l.dispatch()
}

// release ends the request.
func (s *slot) release() {
	l := s.limiter
	l.mu.Lock()
	defer l.mu.Unlock()
	s.released = true
	if s.parked {
		l.parked--
		return
	}
	l.running--
	l.completed++
	l.dispatch()
	l.measure(time.Now())
}

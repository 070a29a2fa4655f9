// Package batch distributes the sequences of concurrent requests over a replica's lanes. A lane is a single-threaded
// inference worker, and a run is one sequence for a lane to compute.
package batch

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
)

// Errors of the batcher.
var (
	ErrBusy   = errors.New("too many sequences are queued: try again")
	ErrClosed = errors.New("the replica is shutting down")
)

// Lane computes runs on one goroutine. Serve calls its first callback to get each run; the callback returns nil if no
// run is queued. Serve calls the second callback when a run has finished, and returns when it has no runs left.
type Lane[T any] interface {
	Serve(next func() *T, ended func(r *T, err error)) error
}

// Batcher distributes queued sequences to lanes. A lane that computes several sequences at once can take a new sequence
// between any two steps, so a sequence waits only while all slots of all lanes are taken. Sequences of large requests
// have the lowest priority, so that a large request does not delay other requests.
type Batcher[T any] struct {
	queue       *runQueue[T]
	lowPriority *runQueue[T]       // low-priority queue for the runs of large requests
	lanes       sync.WaitGroup     // the lanes' goroutines
	observe     func(together int) // called when a lane takes a run, with the lane's number of concurrent runs
	shared      []*sharedLane[T]

	mu     sync.RWMutex // write-locked to close the queues, read-locked to put runs into them
	closed bool
}

// sharedLane is a lane that is shared between its own goroutine and callers of RunShort.
type sharedLane[T any] struct {
	Lane[T]
	inUse sync.Mutex
}

// queuedRun is one sequence of a request.
type queuedRun[T any] struct {
	run     *T
	request *pendingRequest
}

// pendingRequest is a request whose sequences have not all been computed.
type pendingRequest struct {
	ctx       context.Context //nolint:containedctx // lanes skip the runs of a cancelled request
	remaining atomic.Int64    // number of runs that have not ended
	done      chan struct{}   // closed when all runs have ended

	mu     sync.Mutex
	failed error // the first error of a run
}

// New starts a goroutine for each lane and returns the batcher. A lane computes continuously while there is work. Each
// queue holds at most limit runs.
func New[T any](lanes []Lane[T], limit int, observe func(together int)) *Batcher[T] {
	b := &Batcher[T]{queue: newRunQueue[T](limit), lowPriority: newRunQueue[T](limit), observe: observe}
	for _, l := range lanes {
		shared := &sharedLane[T]{Lane: l}
		b.shared = append(b.shared, shared)
		b.lanes.Go(func() { b.runLane(shared) })
	}
	return b
}

// Run queues the runs and waits for them to finish. It returns the error of a failed run, ErrBusy if the queue is full,
// or ctx's cause if ctx ends first. If large is true, the runs get low priority.
func (b *Batcher[T]) Run(ctx context.Context, large bool, runs ...*T) error {
	queue := b.queue
	if large {
		queue = b.lowPriority
	}
	p, err := b.enqueue(ctx, queue, runs)
	if err != nil {
		return err
	}
	select {
	case <-p.done:
		return p.failed
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// ShortRun is the maximum number of answers in a run that RunShort computes.
const ShortRun = 2

// RunShort is like Run for one run of at most ShortRun answers. If no run is queued and a lane is idle, the caller's
// goroutine computes the run, because two goroutine switches would cost more than the run itself.
func (b *Batcher[T]) RunShort(ctx context.Context, r *T) error {
	if ctx.Err() == nil && b.Queued() == 0 {
		for _, l := range b.shared {
			if l.inUse.TryLock() {
				defer l.inUse.Unlock()
				return b.runAlone(l, r)
			}
		}
	}
	return b.Run(ctx, false, r)
}

// runAlone computes one run on a lane that the caller has locked.
func (b *Batcher[T]) runAlone(l Lane[T], r *T) (failed error) {
	b.mu.RLock()
	defer b.mu.RUnlock()
	if b.closed {
		return ErrClosed
	}
	b.observe(1)
	next := func() (first *T) {
		first = r
		r = nil
		return first
	}
	if err := l.Serve(next, func(_ *T, err error) { failed = err }); err != nil {
		return fmt.Errorf("kernels: %w", err)
	}
	return failed
}

// enqueue adds either all runs to a queue or none, without blocking.
func (b *Batcher[T]) enqueue(ctx context.Context, queue *runQueue[T], runs []*T) (*pendingRequest, error) {
	b.mu.RLock()
	defer b.mu.RUnlock()
	if b.closed {
		return nil, ErrClosed
	}
	if !queue.reserve(len(runs)) {
		return nil, ErrBusy
	}
	p := &pendingRequest{ctx: ctx, done: make(chan struct{})}
	p.remaining.Store(int64(len(runs)))
	for _, r := range runs {
		queue.runs <- &queuedRun[T]{r, p}
	}
	return p, nil
}

// Queued returns the number of queued runs.
func (b *Batcher[T]) Queued() int { return int(b.queue.waiting.Load() + b.lowPriority.waiting.Load()) }

// Close rejects new runs, and waits until the lanes have computed the queued runs.
func (b *Batcher[T]) Close() {
	b.mu.Lock()
	b.closed = true
	close(b.queue.runs)
	close(b.lowPriority.runs)
	b.mu.Unlock()
	b.lanes.Wait()
}

// runEnded counts a run that has ended. err is its error, or nil.
func (p *pendingRequest) runEnded(err error) {
	if err != nil {
		p.mu.Lock()
		if p.failed == nil {
			p.failed = err
		}
		p.mu.Unlock()
	}
	if p.remaining.Add(-1) == 0 {
		close(p.done)
	}
}

// runLane computes on one lane until the queues are closed. It waits for a run, and then lets the lane take further
// runs until none is left.
func (b *Batcher[T]) runLane(l *sharedLane[T]) {
	running := map[*T]*pendingRequest{}
	for first := b.await(); first != nil; first = b.await() {
		next := func() *T {
			w := first
			first = nil
			for w == nil || w.request.ctx.Err() != nil {
				if w != nil {
					w.request.runEnded(context.Cause(w.request.ctx)) // skip the run, because its request was cancelled
				}
				w = b.poll()
				if w == nil {
					return nil
				}
			}
			running[w.run] = w.request
			b.observe(len(running))
			return w.run
		}
		l.inUse.Lock()
		err := l.Serve(next, func(r *T, err error) {
			running[r].runEnded(err)
			delete(running, r)
		})
		l.inUse.Unlock()
		if err != nil {
			first.request.runEnded(fmt.Errorf("kernels: %w", err)) // Serve can fail only before it takes the first run
		}
	}
}

// await waits for a run. It returns nil when the batcher is closed and no run is left.
func (b *Batcher[T]) await() *queuedRun[T] {
	if w := b.poll(); w != nil {
		return w
	}
	select {
	case w := <-b.queue.runs:
		if w != nil {
			return b.queue.taken(w)
		}
	case w := <-b.lowPriority.runs:
		if w != nil {
			return b.lowPriority.taken(w)
		}
	}
	return b.poll() // the queues are closed, so drain them
}

// poll returns the run to compute next, or nil if no run is queued.
func (b *Batcher[T]) poll() *queuedRun[T] {
	if w := b.queue.poll(); w != nil {
		return w
	}
	return b.lowPriority.poll()
}

package vector

import (
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
)

// ErrFloatMode means that foreign code in the process has changed how a thread rounds.
var ErrFloatMode = errors.New("cpu: this thread has the wrong floating-point mode: it must round to nearest and keep subnormals")

// Pool runs a phase of work on several threads at once: on the caller's goroutine and on others
// that live as long as the pool, so that a phase starts none and allocates nothing. Its methods are
// for one goroutine at a time.
type Pool struct {
	phase   func(thread int) error
	helpers []helper       // the goroutines of the pool, for the threads from 1 on
	errs    []error        // of the last phase, by thread
	running sync.WaitGroup // helpers' shares of the phase that are not finished
	left    atomic.Int32   // their number
	caller  spinner
	exited  sync.WaitGroup // goroutines that have not ended
}

// helper is how the caller of Run reaches one goroutine of the pool.
type helper struct {
	wake    chan struct{}
	pending atomic.Bool // its share of the phase has not begun; whoever clears the flag runs the share
}

// NewPool returns a pool of so many threads, at least one. Close must be called to end its
// goroutines.
func NewPool(threads int) *Pool {
	p := &Pool{errs: make([]error, max(threads, 1)), helpers: make([]helper, max(threads, 1)-1)}
	for k := range p.helpers {
		h := &p.helpers[k]
		h.wake = make(chan struct{}, 1)
		p.exited.Go(func() {
			var s spinner
			for range h.wake {
				p.runPending(h, k+1)
				s.await(func() bool { return len(h.wake) > 0 })
			}
		})
	}
	return p
}

// runPending runs a helper's share of the phase, unless it has begun.
func (p *Pool) runPending(h *helper, thread int) {
	if h.pending.CompareAndSwap(true, false) {
		p.errs[thread] = runOnThread(thread, p.phase)
		p.running.Done()
		p.left.Add(-1)
	}
}

// Threads returns the number of threads.
func (p *Pool) Threads() int { return len(p.errs) }

// Run calls f once with each thread's number, from 0, waits for all calls, and returns the error of the lowest thread that has
// one. The calls must not wait for each other: after its own share, the caller runs the shares that have not begun, because a
// goroutine that sleeps or has no core can take longer to start than a short phase lasts.
func (p *Pool) Run(f func(thread int) error) error {
	p.phase = f
	p.running.Add(len(p.helpers))
	p.left.Add(int32(len(p.helpers)))
	for k := range p.helpers {
		p.helpers[k].pending.Store(true)
		select {
		case p.helpers[k].wake <- struct{}{}:
		default: // it has not received the signal of an earlier phase yet
		}
	}
	p.errs[0] = runOnThread(0, f)
	for k := range p.helpers {
		p.runPending(&p.helpers[k], k+1)
	}
	p.caller.await(func() bool { return p.left.Load() == 0 })
	p.running.Wait()
	for _, err := range p.errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// runOnThread calls f, but only if the OS thread computes as the contract demands.
func runOnThread(k int, f func(int) error) error {
	if !FloatModeIsRight() {
		return ErrFloatMode
	}
	return f(k)
}

// Close ends the goroutines and waits for them. No phase may be running.
func (p *Pool) Close() {
	for k := range p.helpers {
		close(p.helpers[k].wake)
	}
	p.helpers = nil
	p.exited.Wait()
}

// spinner polls for a moment before its thread goes to sleep: to wake a thread takes longer than the short phases of a small
// model's step do. It polls the less, the more often that was in vain, as it is where threads share cores.
type spinner struct{ misses int }

const (
	spinRounds = 256 // at most, which is about 0.2 ms
	spinPolls  = 256 // of a round; between rounds other goroutines may run
	spinMisses = 6   // at most; each halves the rounds
)

// await returns as soon as ready returns true, or gives up.
func (s *spinner) await(ready func() bool) {
	for range spinRounds >> s.misses {
		for range spinPolls {
			if ready() {
				s.misses = max(s.misses-2, 0)
				return
			}
		}
		runtime.Gosched()
	}
	s.misses = min(s.misses+1, spinMisses)
}

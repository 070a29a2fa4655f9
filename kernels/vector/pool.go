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
	phases  []chan func(thread int) error // one for each goroutine of the pool
	errs    []error                       // of the last phase, by thread
	running sync.WaitGroup                // goroutines that have not finished the phase
	left    atomic.Int32                  // their number
	caller  spinner
	exited  sync.WaitGroup // goroutines that have not ended
}

// NewPool returns a pool of so many threads, at least one. Close must be called to end its
// goroutines.
func NewPool(threads int) *Pool {
	p := &Pool{errs: make([]error, max(threads, 1))}
	for k := 1; k < len(p.errs); k++ {
		begin := make(chan func(int) error, 1)
		p.phases = append(p.phases, begin)
		p.exited.Go(func() {
			var s spinner
			for f := range begin {
				p.errs[k] = runOnThread(k, f)
				p.running.Done()
				p.left.Add(-1)
				s.await(func() bool { return len(begin) > 0 })
			}
		})
	}
	return p
}

// Threads returns the number of threads.
func (p *Pool) Threads() int { return len(p.errs) }

// Run calls f on every thread with the thread's number, from 0, waits for all, and returns the
// error of the lowest thread that has one.
func (p *Pool) Run(f func(thread int) error) error {
	p.running.Add(len(p.phases))
	p.left.Add(int32(len(p.phases)))
	for _, begin := range p.phases {
		begin <- f
	}
	p.errs[0] = runOnThread(0, f)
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
	for _, begin := range p.phases {
		close(begin)
	}
	p.phases = nil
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
